package dev.holdfast.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** A control group that gives its processes only a share of one core, as on a small and busy host. */
public final class CpuLimit {
    private static final Path ROOT = Path.of("/sys/fs/cgroup");
    private static final boolean VERSION_2 = Files.exists(ROOT.resolve("cgroup.controllers"));
    /** The kernel's default. */
    private static final int PERIOD_MICROS = 100_000;

    private final Path group;

    /** Creates a group, which is removed with the lab. */
    public CpuLimit(Lab lab, String name, double cores) {
        Path parent = (VERSION_2 ? ROOT : ROOT.resolve("cpu")).resolve(lab.cgroup());
        group = parent.resolve("limit-" + name);
        try {
            Files.createDirectories(group);
            if (VERSION_2) {
                Files.writeString(ROOT.resolve("cgroup.subtree_control"), "+cpu");
                Files.writeString(parent.resolve("cgroup.subtree_control"), "+cpu");
            }
            Files.writeString(
                    group.resolve(VERSION_2 ? "cpu.max" : "cpu.cfs_quota_us"),
                    Long.toString(Math.round(cores * PERIOD_MICROS)));
        } catch (IOException e) {
            throw new LabException("cannot limit the processor time in " + group + ": " + e, e);
        }
    }

    /** Moves a process that has just been started into the group, with its children. */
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
