"""One round of new connections: from each client, to each record, by each of its protocols."""
import collections
import contextlib
import os
import selectors
import socket
import time

from peers import TCP, UDP, read_answer

N_ATTEMPTS = 4
TIMEOUT_S = 0.5

# ANSWER is None if the attempt has failed, and ERROR then says how.
Attempt = collections.namedtuple("Attempt", "record client protocol answer error")


def advance(selector, key):
    """Returns the answer, or None if it is still to come."""
    client = key.fileobj
    if error := client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
        raise OSError(error, os.strerror(error))
    if key.events == selectors.EVENT_READ:
        return read_answer(client)
    client.send(b"?\n")
    selector.modify(client, selectors.EVENT_READ, key.data)
    return None


def try_all(network):
    """Returns the attempts. They run side by side, so a round takes little more than TIMEOUT_S."""
    network.newcomer.ip("neighbour flush all")
    plans = [(record, host, protocol) for record in network.records.values()
             for host in network.clients for protocol in record.protocols] * N_ATTEMPTS
    plans += [(record, network.outsider, protocol) for record in network.records.values()
              if record.is_guarded for protocol in record.protocols]
    attempts = []
    with selectors.DefaultSelector() as selector, contextlib.ExitStack() as sockets:
        for plan in plans:
            record, host, protocol = plan
            client = sockets.enter_context(
                host.make_socket(record.address, TCP if protocol == "tcp" else UDP))
            client.setblocking(False)
            client.connect_ex((record.address, record.listen_port))  # advance() meets any error.
            selector.register(client, selectors.EVENT_WRITE, plan)
        # Only the time in which nothing happens counts, so a slow machine causes few timeouts.
        waited_s = 0
        while selector.get_map() and waited_s < TIMEOUT_S:
            start = time.monotonic()
            events = selector.select(0.1)
            waited_s += min(time.monotonic() - start, 0.1)
            for key, _ in events:
                try:
                    if not (answer := advance(selector, key)):
                        continue
                    attempts.append(Attempt(*key.data, answer, None))
                except OSError as error:
                    attempts.append(Attempt(*key.data, None, error.strerror or str(error)))
                selector.unregister(key.fileobj)
        attempts += [Attempt(*key.data, None, "No answer") for key in selector.get_map().values()]
    return attempts


def describe(attempts):
    """Returns a line for each client and protocol with the counts of its outcomes."""
    groups = collections.defaultdict(collections.Counter)
    for each in attempts:
        groups[f"{each.client} to {each.record.address} by {each.protocol}"][
            each.answer.backend if each.answer else each.error] += 1
    return [f"{name}: {dict(counts)}" for name, counts in sorted(groups.items())]
