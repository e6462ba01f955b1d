"""Drives the web console in Chromium.

`console` opens the page and watches what it does, `servers` has a reverse proxy and a page on another
origin, and `scene` creates the queues and messages that the console shows.
"""
