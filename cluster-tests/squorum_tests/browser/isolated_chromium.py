#!/usr/bin/env python3
"""Runs Chromium without access to netlink, so that it cannot see the network interfaces change.

Whenever an interface gains or loses an address, Chromium fails the requests that are waiting for a
connection with ERR_NETWORK_CHANGED, and it has no option to prevent that. The tests of network
partitions and of containers add and remove addresses while the browser tests run.
"""

import ctypes
import errno
import os
import socket
import struct
import sys

# These are defined in <seccomp.h>.
SCMP_ACT_ALLOW = 0x7FFF_0000
SCMP_ACT_ERRNO = 0x0005_0000
SCMP_CMP_EQ = 4


def deny_netlink() -> None:
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(seccomp.seccomp_init(SCMP_ACT_ALLOW))
    call = seccomp.seccomp_syscall_resolve_name(b"socket")
    # This is a `struct scmp_arg_cmp` for the first argument.
    is_netlink = struct.pack("IIQQ", 0, SCMP_CMP_EQ, socket.AF_NETLINK, 0)
    refusal = SCMP_ACT_ERRNO | errno.EAFNOSUPPORT
    assert seccomp.seccomp_rule_add_array(context, refusal, call, 1, is_netlink) == 0
    assert seccomp.seccomp_load(context) == 0


if __name__ == "__main__":
    deny_netlink()
    os.execvp("chromium", ["chromium", *sys.argv[1:]])
