"""Runs a server whose disk serves one sync at a time, and takes a minimum time for each.

    python3 -m comparison.slow_sync MILLISECONDS SERVER...

A seccomp filter hands the server's `fsync` and `fdatasync` calls to a helper process, as described
in seccomp_unotify(2). Unlike a preloaded library, this also works for Go. Unlike a tracer, it does
not slow down other system calls. The server keeps the PID of this process.
"""

import contextlib
import ctypes
import errno
import fcntl
import os
import select
import socket
import struct
import sys
import time

from comparison.conditions import execute, fork_helper

# System call numbers of x86-64.
FSYNC, FDATASYNC, PRCTL, SECCOMP = 74, 75, 157, 317
PR_SET_NO_NEW_PRIVS, PR_SET_TIMERSLACK = 38, 29
SET_MODE_FILTER = 1
# With WAIT_KILLABLE_RECV, a signal does not restart a sync that has begun. It needs Linux 5.19.
NEW_LISTENER, WAIT_KILLABLE_RECV = 1 << 3, 1 << 5
LOAD_WORD, JUMP_IF_EQUAL, RETURN = 0x20, 0x15, 0x06
ALLOW, NOTIFY = 0x7FFF0000, 0x7FC00000
FILTER = (
    (LOAD_WORD, 0, 0, 0),
    (JUMP_IF_EQUAL, 2, 0, FSYNC),
    (JUMP_IF_EQUAL, 1, 0, FDATASYNC),
    (RETURN, 0, 0, ALLOW),
    (RETURN, 0, 0, NOTIFY),
)
RECEIVE, RESPOND = 0xC0502100, 0xC0182101
# The ID, the thread, the system call and its first argument in a `struct seccomp_notif`.
REQUEST = struct.Struct("=QI4xi12xi44x")
# The ID and the negated error number in a `struct seccomp_notif_resp`.
RESPONSE = struct.Struct("=Q8xi4x")


def main() -> None:
    sync_ms, *command = sys.argv[1:]
    sender, receiver = socket.socketpair()

    def serve_listener() -> None:
        sender.close()
        for listener in socket.recv_fds(receiver, 1, 1)[1]:
            serve(listener, float(sync_ms) / 1000)

    # The helper starts first, so that it does not inherit the filter.
    fork_helper(serve_listener)
    try:
        socket.send_fds(sender, [b"."], [install_filter()])
    except OSError as error:
        sys.exit(f"cannot intercept syncs, which requires Linux 5.19 with seccomp: {error}")
    execute(command)


def install_filter() -> int:
    """Returns the descriptor that receives the syncs of this process and its future children."""
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *it) for it in FILTER))
    program = ctypes.create_string_buffer(struct.pack("HP", len(FILTER), ctypes.addressof(code)))
    system_call(PRCTL, PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
    flags = NEW_LISTENER | WAIT_KILLABLE_RECV
    return system_call(SECCOMP, SET_MODE_FILTER, flags, ctypes.addressof(program))


def system_call(*arguments: int) -> int:
    result: int = ctypes.CDLL(None, use_errno=True).syscall(*map(ctypes.c_long, arguments))
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def serve(listener: int, seconds: float) -> None:
    """Serves syncs in the order of their arrival, until the server has exited."""
    system_call(PRCTL, PR_SET_TIMERSLACK, 1)
    requests = select.poll()
    requests.register(listener, select.POLLIN)
    while not requests.poll()[0][1] & select.POLLHUP:
        due = time.monotonic() + seconds
        # A request disappears if its thread is interrupted or killed.
        with contextlib.suppress(FileNotFoundError):
            request = fcntl.ioctl(listener, RECEIVE, bytes(REQUEST.size))
            identifier, thread, call, descriptor = REQUEST.unpack(request)
            error = sync(f"/proc/{thread}/fd/{descriptor}", call)
            time.sleep(max(0.0, due - time.monotonic()))
            fcntl.ioctl(listener, RESPOND, RESPONSE.pack(identifier, -error))


def sync(path: str, call: int) -> int:
    """Returns the error number, or 0 for success."""
    try:
        descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
        try:
            (os.fsync if call == FSYNC else os.fdatasync)(descriptor)
        finally:
            os.close(descriptor)
    except OSError as error:
        return error.errno or errno.EIO
    return 0


if __name__ == "__main__":
    main()
