package dev.holdfast.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** A cgroup that limits the CPU time of its processes, to simulate a small or busy host. */
public final class CpuLimit {
    private static final Path ROOT = Path.of("/sys/fs/cgroup");
    private static final boolean IS_CGROUP_V2 = Files.exists(ROOT.resolve("cgroup.controllers"));
    /** The kernel's default period for CPU bandwidth control. */
    private static final int PERIOD_MICROS = 100_000;

    private final Path group;

    /** Creates the cgroup, which is removed when the lab is closed. */
    public CpuLimit(Lab lab, String name, double cores) {
        Path parent = (IS_CGROUP_V2 ? ROOT : ROOT.resolve("cpu")).resolve(lab.cgroup());
        group = parent.resolve("limit-" + name);
        try {
            Files.createDirectories(group);
            if (IS_CGROUP_V2) {
                Files.writeString(ROOT.resolve("cgroup.subtree_control"), "+cpu");
                Files.writeString(parent.resolve("cgroup.subtree_control"), "+cpu");
            }
            Files.writeString(
                    group.resolve(IS_CGROUP_V2 ? "cpu.max" : "cpu.cfs_quota_us"),
                    Long.toString(Math.round(cores * PERIOD_MICROS)));
        } catch (IOException e) {
            throw new LabException("cannot limit the CPU time in " + group + ": " + e, e);
        }
    }

    /** Moves a newly started process and its children into the cgroup. */
    public void add(LabProcess process) {
        ProcessHandle handle = ProcessHandle.of(process.pid()).orElseThrow();
        Stream.concat(Stream.of(handle), Stream.of(handle).flatMap(ProcessHandle::children))
                .forEach(this::add);
    }

    private void add(ProcessHandle process) {
        try {
            Files.writeString(group.resolve("cgroup.procs"), Long.toString(process.pid()));
        } catch (IOException e) {
            if (process.isAlive()) {
                throw new LabException("cannot move process " + process.pid() + " to " + group + ": " + e, e);
            }
        }
    }
}
