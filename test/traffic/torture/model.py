"""Which node could serve a record. It knows networks, and nothing of lbtrafficd's ways.

What is broken is a set of facts:

    ("port", HOST, LINK)          no frame passes
    ("router", NODE)              no frame passes between it and its default gateway
    ("lossy",)                    a port loses some frames
    ("lbstated", NODE)            the daemon doesn't run; also "lbtrafficd", and "speaker" for BGP
    ("forwarding", NODE)          it is off
    ("firewall", NODE)            it drops all forwarded packets
    ("evacuated", NODE)
    ("gateway",)                  the gateway of "back" drops answers whose request it hasn't seen
    ("server", NUMBER, BACKEND)   nothing listens on the record's target port
    ("silent", NUMBER, BACKEND)   TCP to that port is dropped
    ("closed", NUMBER, NODE)      it drops the clients of a floating address, but not its own check
    ("bare", NUMBER, BACKEND)     it lacks the listen address, which direct return needs
    ("owner", NUMBER)             another machine has the listen address
    ("listen", NUMBER)            the switch drops packets for its listen port
    ("route", PREFIX)             the routers reject it

An answer of "no" demands nothing of lbstate: clients may be served all the same.
"""


class Model:
    def __init__(self, layout, broken=()):
        self.layout = layout
        self.broken = set(broken)

    def works(self, *fact):
        return fact not in self.broken

    def running_stores(self):
        return [node for node in self.layout.nodes if self.works("lbstated", node)]

    def majority(self):
        """Returns the nodes that form one, or none."""
        if len(self.layout.nodes) == 1:
            return self.running_stores()
        joined = [node for node in self.running_stores()
                  if self.works("port", node, self.layout.cluster_link)]
        return joined if 2 * len(joined) > len(self.layout.nodes) else []

    def find_ways_in(self, node):
        """Returns the links on which clients can reach NODE, once for each router."""
        if not self.layout.is_bgp:
            return ["front"] * self.works("port", node, "front")
        return [link for router, link in self.layout.uplinks
                if self.works("port", node, link) and self.works("port", router, link)]

    def has_way_out(self, node):
        """A dead speaker leaves the routes that it has learned, also those that fail later."""
        n_ways = len(self.find_ways_in(node))
        return n_ways > 0 and (self.works("speaker", node) or n_ways == len(self.layout.uplinks))

    def is_blocked(self, record):
        return not (self.works("route", self.layout.route_of(record)) and
                    self.works("listen", record.number))

    def has_way_back(self, node, record, backend):
        link = self.layout.backends.get(backend)
        if record.is_direct:  # It must also share a link with the nodes.
            if (self.layout.has_core and backend in self.layout.nodes and
                    self.works("port", backend, link)):
                return self.has_way_out(backend)
            return link == "front" or (link == "back" and self.layout.back_gateway and
                                       self.works("gateway"))
        if record.seen_source == "node" or backend == node or record.is_floating:
            return True
        if record.source == "client":  # See Network.route_answers().
            return backend not in self.layout.nodes and (
                link == "front" or (link == "back" and len(self.layout.nodes) == 1))
        return link != "back" or (self.layout.back_gateway and self.works("gateway") and
                                  self.layout.rp_filter != 1)

    def is_wired(self, node, backend):
        link = self.layout.backends[backend]
        if link != "outside":
            return self.works("port", backend, link) and self.works("port", node, link)
        return self.works("port", backend, link) and self.works("router", node) and bool(
            self.find_ways_in(node))

    def passes(self, record, backend):
        return all(self.works(part, record.number, backend) for part in ("server", "silent"))

    def reaches(self, node, record, backend):
        if record.is_floating:
            return (backend == node and self.passes(record, backend) and
                    self.works("closed", record.number, node))
        if record.is_direct and (backend in self.layout.published or
                                 not self.works("bare", record.number, backend)):
            return False
        if backend == node and node in self.layout.published:
            return False  # The kernel translates a connection's destination only once.
        return (self.passes(record, backend) and self.is_wired(node, backend) and
                self.has_way_back(node, record, backend))

    def in_use(self, node, record):
        """The backends among which NODE would choose: the backups only if no other is usable."""
        others = [name for name in record.active if name not in record.backups]
        if any(not record.is_checked or self.reaches(node, record, name) for name in others):
            return others
        return [name for name in record.active if name in record.backups]

    def is_present(self, node):
        return (bool(self.find_ways_in(node)) and self.works("lbtrafficd", node) and
                self.works("speaker", node))

    def could_serve(self, node, record):
        reached = [self.reaches(node, record, backend) for backend in self.in_use(node, record)]
        # No check can have a client's address. So none takes such a backend out, or shows that
        # it has a way back only while it is the holder itself.
        if record.source == "client" and not all(self.has_way_back(holder, record, backend)
                                                 for backend in record.active
                                                 for holder in self.layout.nodes):
            return False
        return (self.is_present(node) and
                all(self.works(part, node)
                    for part in ("forwarding", "firewall", "evacuated", "router")) and
                self.works("owner", record.number) and not self.is_blocked(record) and
                any(reached) and (record.is_checked or all(reached)))

    def able_nodes(self, group):
        """Those to which a leader could give all records of GROUP."""
        return [node for node in self.majority()
                if all(self.could_serve(node, record) for record in group)]

    def able_stand_ins(self, group):
        """Without a majority, only silence moves an address. So all others must be able.

        But a floating address leaves a node whose service fails, and goes to no such node.
        """
        present = [node for node in self.layout.nodes if self.is_present(node) and
                   (len(group) > 1 or not group[0].is_floating or self.passes(group[0], node))]
        if self.majority() or not all(self.could_serve(node, record)
                                      for node in present for record in group):
            return []
        return present

    def reach_most(self, able, record):
        """Returns the nodes that reach the most backends of RECORD, and so get its clients by BGP.

        Beside those that are ABLE, a node that has lost the backends' link may reach itself.
        """
        counts = {node: 1 for node in self.layout.nodes if node in record.enabled and
                  self.is_present(node) and not self.is_wired(node, node)}
        counts |= {node: sum(self.reaches(node, record, name) for name in record.enabled)
                   for node in able}
        return [node for node, count in counts.items() if count == max(counts.values())]

    def after_deaths(self, facts):
        """Returns the model with FACTS broken, too, if each of them is the death of a backend."""
        def is_death(part, *where):
            return part in ("server", "silent") or (
                part == "port" and where[0] in self.layout.backends.keys() - self.layout.nodes)

        if facts and all(is_death(*fact) for fact in facts):
            return Model(self.layout, {*self.broken, *facts})
        return None

    def refuses(self, node, record, backend):
        """Whether only a closed port keeps NODE from the backend."""
        closed = ("server", record.number, backend)
        return (closed in self.broken and
                Model(self.layout, self.broken - {closed}).reaches(node, record, backend))

    def takers(self, node, group, record, facts):
        """The backends to which NODE must give the clients of those that die by FACTS.

        Backups wait for the health checks.
        """
        after = self.after_deaths(facts)
        if not after or node not in after.able_nodes(group):
            return set()
        in_use = self.in_use(node, record)
        dead = {name for name in in_use if not after.reaches(node, record, name)}
        if not any(self.reaches(node, record, name) for name in dead):
            return set()
        return set(in_use) - dead

    def only_refuses(self, node, record, facts):
        """Whether all backends, also the backups, have closed their ports after FACTS."""
        after = self.after_deaths(facts)
        return bool(after) and all(after.refuses(node, record, name) for name in record.active)

    def is_sound(self, record):
        """Whether each node could serve RECORD if nothing were broken, and all can answer it."""
        whole = Model(self.layout)
        return all(whole.could_serve(node, record) and
                   all(whole.has_way_back(node, record, backend) for backend in record.active)
                   for node in self.layout.nodes)
