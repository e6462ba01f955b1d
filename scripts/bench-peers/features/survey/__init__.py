"""Times every action, admin route and command, on a small data set and on a large one."""
