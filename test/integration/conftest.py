"""The options of the tests in this folder. Write them with an equals sign, as --seed=2."""


def pytest_addoption(parser):
    group = parser.getgroup("lbstate", "integration tests")
    group.addoption("--seed", type=int, default=1, help="backup_property.py: seed of the changes")
    group.addoption("--rounds", type=int, default=1,
                    help="backup_property.py: make at least so many rounds")
    group.addoption("--release", metavar="COMMIT",
                    help="backup_property.py: test an earlier release")
    group.addoption("--load-balancers", type=int, default=10, metavar="N",
                    help="import_large.py -k measure: import so many")
    group.addoption("--record", action="store_true",
                    help="import_recorded.py: write the backups in test/data anew")
