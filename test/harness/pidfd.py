"""Descriptors of processes. A Python that was built for an older glibc lacks os.pidfd_open(), so these call glibc."""
import ctypes
import os

LIBC = ctypes.CDLL(None, use_errno=True)


def checked(result: int) -> int:
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def pidfd_open(pid: int) -> int:
    return checked(LIBC.pidfd_open(pid, 0))


def pidfd_send_signal(descriptor: int, number: int) -> None:
    checked(LIBC.pidfd_send_signal(descriptor, number, None, 0))
