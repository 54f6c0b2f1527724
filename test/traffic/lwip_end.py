"""One end of TCP connections with lwIP's stack, on the interface tap0.

    lwip_end.py OWN_ADDRESS serve PORT              tells each client its source, and closes first
    lwip_end.py OWN_ADDRESS upload ADDRESS PORT N   sends a line on each of N open connections
"""
import ctypes
import ctypes.util
import os
import socket
import struct
import sys
import threading

LIBRARY = ctypes.util.find_library("lwip")
NETIF_SIZE = 4096  # More than the struct has.


def start(address):
    os.environ["PRECONFIGURED_TAPIF"] = "tap0"
    lwip, is_started = ctypes.CDLL(LIBRARY), threading.Event()
    done = ctypes.CFUNCTYPE(None, ctypes.c_void_p)(lambda _: is_started.set())
    lwip.tcpip_init(done, None)
    is_started.wait()
    lwip.netif = ctypes.create_string_buffer(NETIF_SIZE)
    lwip.sys_lock_tcpip_core()
    check(0 if lwip.netif_add(lwip.netif, *map(socket.inet_aton, (address, "255.255.255.0", "0")),
                              None, lwip.tapif_init, lwip.tcpip_input) else -1)
    lwip.netif_set_up(lwip.netif)
    lwip.sys_unlock_tcpip_core()
    return lwip


def check(result):
    if result < 0:
        sys.exit("a call of lwIP has failed")
    return result


def pack(address, port):
    return struct.pack("=H", socket.AF_INET) + struct.pack("!H4s8x", int(port),
                                                           socket.inet_aton(address))


def serve(lwip, port):
    listener = check(lwip.lwip_socket(socket.AF_INET, socket.SOCK_STREAM, 0))
    check(lwip.lwip_bind(listener, pack("0", port), 16))
    check(lwip.lwip_listen(listener, 100))
    while True:
        peer = ctypes.create_string_buffer(16)
        connection = check(lwip.lwip_accept(listener, peer, ctypes.byref(ctypes.c_uint(16))))
        text = f"{socket.inet_ntoa(peer[4:8])} {int.from_bytes(peer[2:4], 'big')}".encode()
        lwip.lwip_send(connection, text, len(text), 0)
        lwip.lwip_close(connection)


def upload(lwip, address, port, n):
    for i in range(int(n)):
        client = check(lwip.lwip_socket(socket.AF_INET, socket.SOCK_STREAM, 0))
        check(lwip.lwip_connect(client, pack(address, port), 16))
        text = f"{i}\n".encode()
        check(lwip.lwip_send(client, text, len(text), 0))
        check(lwip.lwip_shutdown(client, socket.SHUT_WR))
    threading.Event().wait()


if __name__ == "__main__":
    {"serve": serve, "upload": upload}[sys.argv[2]](start(sys.argv[1]), *sys.argv[3:])
