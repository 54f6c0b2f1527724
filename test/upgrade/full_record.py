"""A load balancer in which no field has its default. older_clients.py demands each new field."""
ADDRESS = "203.0.113.100"
RECORD = {
    "listen_address": ADDRESS, "description": "before",
    "config": {"healthcheck": "true", "healthcheck.second_try": "false"},
    "backends": [{"name": "a", "description": "a", "target_address": "10.0.0.1", "weight": 3,
                  "target_port": "81", "state": "drain", "backup": True, "ttl": 86400,
                  "registered_by": "0123456789abcdef" * 4},
                 {"name": "b", "target_address": "10.0.0.2", "target_port": "82"}],
    "ports": [{"description": "web", "protocol": "tcp", "listen_port": "80",
               "target_backend": ["a", "b"]}]}
