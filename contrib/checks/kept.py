"""Keeps the results of checks under the hash of their sources and their configuration."""
import dataclasses
import functools
import hashlib
import json
import pathlib

from jobs import Job, with_needs
from plan import Plan
from results import Result
from sources import Sources


class Kept:
    """FOLDER has a file for each result. SYSTEM describes the machine's part of the configuration.

    A failure is kept, too, so that a later pass on the same sources doesn't hide it.
    """

    def __init__(self, folder: pathlib.Path, sources: Sources, plan: Plan, system: str) -> None:
        self.folder = folder
        self.sources = sources
        self.plan = plan
        self.system = system
        self.file = functools.cache(self.find_file)

    def hash(self, job: Job, sources: Sources) -> str:
        subject = self.plan.subject_of(job.name)
        return sources.subject_hash(subject) if subject else sources.hash(job.reads)

    def find_file(self, job: Job) -> pathlib.Path:
        # The needs have the options of the build. A copy of the checkout has the same hashes.
        commands = [(each.command, each.env) for each in [job, *with_needs(job.needs)]]
        configuration = repr((self.system, commands)).replace(str(self.sources.top), "")
        key = hashlib.sha256(f"{configuration} {self.hash(job, self.sources)}".encode())
        return self.folder / f"{job.name.replace('/', '_')}.{key.hexdigest()[:20]}"

    def put(self, job: Job, result: Result) -> None:
        file = self.file(job)
        if result.n_failed:
            file.unlink(missing_ok=True)
            file.with_name(f"{file.name}.failed").touch()
        elif job.test or self.has_same_sources(job):
            new = file.with_name(f"{file.name}.new")
            new.write_text(json.dumps(dataclasses.asdict(result)))
            new.rename(file)

    def has_same_sources(self, job: Job) -> bool:
        """Tests read the archive, but other jobs may have seen an edit of the checkout."""
        present = Sources(self.sources.top)
        present.set_programs(self.sources.program_sources)
        return self.hash(job, present) == self.hash(job, self.sources)

    def get(self, job: Job) -> Result | None:
        """Returns the result if JOB has passed."""
        file = self.file(job)
        if not file.exists():
            return None
        result = Result(**json.loads(file.read_text()))
        is_allowed = all(self.plan.may_skip(job.test or job.name, text) for text in result.skips)
        return result if is_allowed else None

    def has_failed_before(self, job: Job) -> bool:
        file = self.file(job)
        return file.with_name(f"{file.name}.failed").exists()

    def forget(self, job: Job) -> None:
        self.file(job).unlink(missing_ok=True)
