package dev.holdfast.lab.conf;

import dev.holdfast.lab.Keepalived;
import dev.holdfast.lab.LabException;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds out how keepalived reads a file. It starts keepalived in a new network namespace, parses the dump of its
 * effective settings, and kills it before any instance starts.
 */
final class KeepalivedReader {
    /** The interfaces that exist in the namespace. */
    static final List<String> INTERFACES = List.of("eth0", "eth1", "ens3", "bond0");

    /** The ID that keepalived matches {@code @id} lines against. */
    static final String CONFIG_ID = "node1";

    // Remove old PID files, because IDs start from 1 in each new PID namespace, so a stale ID could match a live
    // process.
    private static final String START = """
            set -e
            rm -f *.pid
            ip -force -batch links || true
            mount --bind "$PWD" "$PWD"
            mount -o remount,bind,ro /
            mount -t tmpfs none /run
            exec timeout 20 stdbuf -oL "$@"
            """;
    private static final Pattern LOGGED = Pattern.compile("\\w{3} \\w{3} [ \\d]\\d [\\d:]{8} \\d{4}: (.*)");
    private static final String INSTANCE = " VRRP Instance = ";
    private static final String SCRIPT = " VRRP Script = ";
    private static final String GROUP = " VRRP Sync Group = ";

    private final Path directory;
    private final List<String> command;

    /**
     * Creates a reader.
     *
     * @param directory a writable directory for keepalived, to which the root file system is read-only
     * @param more the interfaces to create in addition to {@link #INTERFACES}
     */
    KeepalivedReader(Path directory, List<String> more) {
        this.directory = directory;
        command = new ArrayList<>(List.of(
                "unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "sh", "-c", START, "keepalived"));
        command.addAll(Keepalived.command(directory, "read"));
        command.addAll(List.of("--dump-conf", "--config-id=" + CONFIG_ID));
        StringBuilder links = new StringBuilder("link set lo up\n");
        for (int i = 0; i < INTERFACES.size(); i += 2) {
            links.append("link add %s type veth peer name %s\n".formatted(INTERFACES.get(i), INTERFACES.get(i + 1)));
        }
        for (int i = 0; i < INTERFACES.size(); i++) {
            links.append("addr add 10.%d.0.200/16 dev %s\n".formatted(i, INTERFACES.get(i)));
            links.append("link set %s up\n".formatted(INTERFACES.get(i)));
        }
        more.stream()
                .filter(name -> !INTERFACES.contains(name))
                .forEach(name -> links.append("link add name %s up type veth\n".formatted(name)));
        try {
            Files.writeString(directory.resolve("links"), links);
        } catch (IOException e) {
            throw new LabException("cannot write into " + directory, e);
        }
    }

    Reading read(Path conf) {
        List<String> full = new ArrayList<>(command);
        full.add("--use-file=" + conf);
        ProcessBuilder builder =
                new ProcessBuilder(full).directory(directory.toFile()).redirectErrorStream(true);
        builder.environment().put("TMPDIR", directory.toString());
        List<String> log = new ArrayList<>();
        try {
            Process process = builder.start();
            try (BufferedReader out = process.inputReader(StandardCharsets.UTF_8)) {
                for (String line = out.readLine(); line != null; line = out.readLine()) {
                    Matcher logged = LOGGED.matcher(line);
                    String text = logged.matches() ? logged.group(1) : line;
                    if (text.startsWith("------< Interfaces")) {
                        Map<String, String> settings = settings(log);
                        return settings.isEmpty() ? Reading.refused("no instance") : Reading.of(settings);
                    }
                    log.add(text);
                    if (text.contains("has no configuration to run")) {
                        return Reading.refused(text);
                    }
                    if (text.contains("Respawning")) {
                        break;
                    }
                }
            } finally {
                process.destroyForcibly();
                process.waitFor();
            }
        } catch (IOException e) {
            throw new LabException("cannot start keepalived", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LabException("interrupted while keepalived read " + conf, e);
        }
        if (log.stream().noneMatch(line -> line.contains("Starting VRRP child process"))) {
            throw new LabException("keepalived did not start: " + String.join("\n", log));
        }
        return Reading.refused(log.stream().skip(4).collect(Collectors.joining("\n")));
    }

    /**
     * The dump of one instance, group or script. Each key maps to its value, followed by the lines indented below it.
     */
    private record Block(Map<String, List<String>> lines) {
        boolean has(String key) {
            return lines.containsKey(key);
        }

        String value(String key) {
            return lines.getOrDefault(key, List.of("")).getFirst();
        }

        List<String> items(String key) {
            List<String> all = lines.getOrDefault(key, List.of(""));
            return all.subList(1, all.size());
        }
    }

    private static Map<String, String> settings(List<String> log) {
        Map<String, String> settings = new HashMap<>();
        Map<String, List<String>> block = new HashMap<>();
        boolean peersOnly = log.contains(" VRRP check unicast_src = true");
        String title = "";
        String key = "";
        for (String line : log) {
            if (Stream.of(INSTANCE, GROUP, SCRIPT, "------<").anyMatch(line::startsWith)) {
                describe(title, new Block(block), peersOnly, settings);
                block = new HashMap<>();
                title = line;
            } else if (line.startsWith("     ")) {
                block.computeIfAbsent(key, _ -> new ArrayList<>(List.of(""))).add(line.strip());
            } else if (line.startsWith(" ")) {
                // The parent process logs into the middle of the child's dump, without an indent.
                String[] parts = line.strip().split(" = | : | ?:$|(?<=^Multicast address) ", 2);
                key = parts[0].replaceFirst(" \\(\\d+\\)$", "");
                block.put(key, new ArrayList<>(List.of(parts.length > 1 ? parts[1].strip() : "")));
            }
        }
        describe(title, new Block(block), peersOnly, settings);
        return settings;
    }

    private static void describe(String title, Block block, boolean peersOnly, Map<String, String> settings) {
        if (title.startsWith(INSTANCE)) {
            String name = title.substring(INSTANCE.length()) + ": ";
            instance(block, peersOnly).forEach((key, value) -> settings.put(name + key, value));
        } else if (title.startsWith(GROUP)) {
            String name = "group " + title.substring(GROUP.length()).replaceFirst(", \\w+$", "") + ": ";
            settings.put(name + "members", sorted(block.items("VRRP member instances")));
            trackersAndHooks(block).forEach((key, value) -> settings.put(name + key, value));
        } else if (title.startsWith(SCRIPT)) {
            // A script that no instance tracks has no effect.
            if (!block.items("VRRP instances").isEmpty()
                    || !block.items("Tracking instances").isEmpty()) {
                String name = "script " + title.substring(SCRIPT.length()) + ": ";
                script(block).forEach((key, value) -> settings.put(name + key, value));
            }
        }
    }

    private static Map<String, String> instance(Block block, boolean peersOnly) {
        Map<String, String> all = new HashMap<>(trackersAndHooks(block));
        boolean unicast = block.items("Flags").stream().anyMatch(flag -> flag.startsWith("Using unicast"));
        all.put("version", block.value("VRRP Version"));
        all.put("interface", block.value("Interface").replaceFirst(".* on ([^,]+).*", "$1"));
        all.put("virtual router id", block.value("Virtual Router ID"));
        all.put("priority", block.value("Priority"));
        all.put("advertisement interval", millis(block.value("Advert interval")));
        all.put("preempt", block.value("Preempt"));
        all.put(
                "preempt delay",
                block.has("Preempt delay") && !block.value("Priority").equals("255")
                        ? wholeSeconds(block.value("Preempt delay"))
                        : "0");
        all.put(
                "transport",
                unicast ? "unicast" : block.value("Multicast address").replaceFirst(",.*", ""));
        String source = block.value("Using src_ip");
        all.put(
                "source",
                source.matches("\\S*[.:].* \\(from configuration\\)") ? source.replaceFirst(" .*", "") : "own");
        if (unicast) {
            // Ignore the host's own addresses among the peers, because sending to them has no effect.
            List<String> own = Stream.of(
                            List.of(source, "127.0.0.1"), block.items("Virtual IP"), block.items("Virtual IP Excluded"))
                    .flatMap(List::stream)
                    .map(address -> address.replaceFirst("[(/ ].*", "") + " ")
                    .toList();
            all.put(
                    "peers",
                    sorted(block.items("Unicast Peer").stream()
                            .filter(peer -> own.stream().noneMatch(peer::startsWith))
                            .distinct()
                            .toList()));
            all.put("peers only", peersOnly ? "yes" : block.value("Check unicast src"));
            all.put("ttl", block.has("Unicast TTL") ? block.value("Unicast TTL") : "255");
        }
        all.put("password", block.has("Password") ? block.value("Password") : "none");
        all.put(
                "addresses",
                String.join(
                        "\n",
                        block.items("Virtual IP").stream()
                                .map(KeepalivedReader::address)
                                .toList()));
        all.put(
                "excluded addresses",
                sorted(block.items("Virtual IP Excluded").stream()
                        .map(KeepalivedReader::address)
                        .toList()));
        all.put("down timer advertisements", block.value("Down timer adverts"));
        all.put("announce repeat", block.value("Gratuitous ARP repeat"));
        all.put("announce delay", block.value("Gratuitous ARP delay"));
        all.put("announce refresh", block.value("Gratuitous ARP refresh"));
        all.put("announce refresh repeat", block.value("Gratuitous ARP refresh repeat"));
        all.put("announce lower priority repeat", block.value("Gratuitous ARP lower priority repeat"));
        all.put("announce lower priority delay", block.value("Gratuitous ARP lower priority delay"));
        all.put("answers lower priority", block.value("Send advert after receive lower priority advert"));
        all.put("answers higher priority", block.value("Send advert after receive higher priority advert"));
        all.put("promote secondaries", block.value("Promote_secondaries"));
        all.put("tracks its interface", String.valueOf(!block.has("VRRP interface tracking disabled")));
        all.put("skips known sender", String.valueOf(block.has("Skip checking advert IP addresses")));
        all.put("strict", String.valueOf(block.has("Enforcing strict VRRP compliance")));
        all.put(
                "virtual MAC",
                block.lines().keySet().stream()
                        .filter(key -> key.startsWith("Use VMAC, "))
                        .map(key -> key.replaceFirst(".* name ([^,]+),.*", "$1"))
                        .findFirst()
                        .orElse("none"));
        return all;
    }

    /** Returns the trackers and hooks, which both instances and groups have. */
    private static Map<String, String> trackersAndHooks(Block block) {
        Map<String, String> all = new HashMap<>();
        all.put("tracked interfaces", sorted(block.items("Tracked interfaces")));
        all.put("tracked scripts", sorted(block.items("Tracked scripts")));
        for (String state : List.of("Master", "Backup", "Fault", "Stop", "Generic")) {
            all.put("hook " + state, block.value(state + " state transition script"));
        }
        return all;
    }

    private static Map<String, String> script(Block block) {
        // Whole seconds, because only newer versions have fractions.
        String interval = block.value("Interval").replaceFirst("^0\\.", "1.").replaceFirst("\\.\\d+", "");
        String timeout = block.value("Timeout").replaceFirst("^0\\.", "1.").replaceFirst("\\.\\d+", "");
        return Map.of(
                "command",
                block.value("Command") + ", uid:gid " + block.value("Script uid:gid"),
                "interval",
                interval,
                "timeout",
                timeout.equals("0 sec") ? interval : timeout,
                "rise",
                block.value("Rise"),
                "fall",
                block.value("Fall"));
    }

    private static String sorted(List<String> items) {
        return String.join(
                "\n",
                items.stream()
                        .map(item -> item.replace(", weight", " weight"))
                        .sorted()
                        .toList());
    }

    private static String millis(String interval) {
        String[] words = interval.split(" ", -1);
        return words[1].equals("sec") ? words[0] + "000" : words[0];
    }

    private static String wholeSeconds(String seconds) {
        return String.valueOf((long) Double.parseDouble(seconds.replace(" secs", "")));
    }

    private static String address(String line) {
        return line.replaceFirst("@\\S+", "")
                .replaceAll(
                        " (set|-nodad|deprecated|preferred_lft \\w+|scope global|no_track|home|mngtmpaddr|autojoin)\\b",
                        "");
    }
}
