"""The tables and screenshots of the manual that are generated from the tests and the code."""
