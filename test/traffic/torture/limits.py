"""The faults that no node can tell from a working network. The manual states each of them."""

# For a `status --check` that passes although clients fail.
BLIND_SPOTS = ("may_be_one_way", "may_be_closed_on_purpose", "knows_no_neighbour",
               "fails_out_of_sight")
EXCUSES = (*BLIND_SPOTS, "hears_no_holder", "has_stale_announcer", "lacks_records",
           "may_lose_flows", "meets_planned_move", "stall_delays_recovery",
           "stall_delays_second_try", "stall_explains_circle")


class Limits:
    def __init__(self, network):
        self.network = network
        self.asked = None  # The node that has run the last `status --check`.
        self.informed = set()  # The processes of lbtrafficd that have heard the clients.
        self.updated = set()  # Those that have all records.
        self.known = {}  # For each node, the records as it has last got them.
        self.used = set()  # The EXCUSES that have kept a rule from failing in this step.

    def use(self, excuse, applies=True):
        assert excuse in EXCUSES
        if applies:
            self.used.add(excuse)
        return applies

    def note_write(self):
        self.updated.clear()

    def follows(self, name):
        model = self.network.model
        return name in model.majority() and model.works("lbtrafficd", name)

    def has_stale_announcer(self, record):
        """The loss of the store withdraws nothing, so a node may announce an old record."""
        model = self.network.model
        return model.layout.is_bgp and any(
            model.is_present(name) and not self.follows(name) and
            records.get(record.number, record) != record for name, records in self.known.items())

    def lacks_records(self, names):
        """The lbtrafficd of one of these nodes may have missed a write."""
        return any(self.network.hosts[name].traffic.process not in self.updated for name in names)

    def end_step(self):
        model = self.network.model
        self.known |= {name: dict(self.network.records) for name in model.layout.nodes
                       if self.follows(name)}
        # An address that no node can take may have no holder to stand in for.
        if all(map(self.network.able_nodes, self.network.records.values())):
            self.updated |= {self.network.hosts[name].traffic.process for name in model.majority()
                             if model.works("lbtrafficd", name)}
        self.informed |= {node.traffic.process for node in self.network.lab.nodes
                          if self.network.model.works("port", node.name, "front") and
                          self.network.model.works("lbtrafficd", node.name)}

    def excuse(self, record):
        """Whether `status --check` may pass although clients of RECORD fail."""
        return any(self.use(name, getattr(self, name)(record)) for name in BLIND_SPOTS)

    def fails_out_of_sight(self, record):
        """With direct return no node sees the answers. A check goes only as far as the backend."""
        def is_dead(backend):
            link = layout.backends[backend]
            return (not model.passes(record, backend) or backend in layout.published or
                    not model.works("bare", record.number, backend) or
                    (not model.works("port", backend, link) and layout.nodes != (backend,)))

        model, layout = self.network.model, self.network.layout
        if not record.is_direct:
            return False
        if not model.works("gateway") and "back" in map(layout.backends.get, record.active):
            return True
        return not record.is_checked and any(map(is_dead, model.in_use(layout.nodes[0], record)))

    def hears_no_holder(self):
        """Whether `status --check` may fail, as unknown, although all clients are served."""
        model = self.network.model
        # The check "expect" is in the keys of the ports, so its record lacks healthcheck=true.
        has_unchecked = model.layout.is_bgp and any(
            not record.is_direct and (not record.is_checked or record.check == "expect")
            for record in self.network.records.values())
        return not model.majority() and (has_unchecked or not model.is_present(self.asked.name))

    def may_be_one_way(self, record):
        """UDP needs no answer, so silence alone proves nothing."""
        def is_silent(node, backend):
            # With the client's address, Network.route_answers() gives ICMP errors no way back.
            shows_fault = record.is_checked or (
                model.reaches(node, record, backend) if record.source == "client"
                else model.is_wired(node, backend))
            return not (model.has_way_back(node, record, backend) and shows_fault)

        model = self.network.model
        return record.protocols == ("udp",) and any(
            is_silent(node, backend) for backend in record.active
            for node in model.layout.nodes if model.works("port", node, "front"))

    def may_be_closed_on_purpose(self, record):
        """The holder is a default target, and its own firewall closes one of the ports."""
        network, target = self.network, record.backends[0]
        # A single node has no name in the records, and a stand-in isn't in them.
        may_hold = target in network.layout.nodes and (
            network.holders.get(record.address, target) == target or not network.model.majority())
        return (record.is_whole_address and may_hold and
                not network.model.works("silent", record.number, target))

    def knows_no_neighbour(self, _record):
        """The only running lbtrafficd has started behind a dead port, and has nobody to ask."""
        model = self.network.model
        running = [node for node in self.network.lab.nodes if model.works("lbtrafficd", node.name)]
        expected = {backend for record in self.network.records.values() for backend in record.active
                    if model.layout.backends.get(backend) == "front"}
        return (len(running) == 1 and not model.works("port", running[0].name, "front") and
                not model.layout.has_outside and expected <= {running[0].name} and
                running[0].traffic.process not in self.informed)
