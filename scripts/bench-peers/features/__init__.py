"""Times each feature of Squorum beside a baseline from the same run."""
