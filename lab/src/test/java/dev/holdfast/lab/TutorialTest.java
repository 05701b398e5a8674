package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Follows docs/tutorial.md on three Debian hosts with the package, systemd and Docker. The commands are read from the
 * page. Only what is on the Internet has a stand-in: ntfy, and the service's image.
 */
@EndToEnd
@Tag("soak")
@Tag("release")
class TutorialTest {
    private static final Duration SOON = Duration.ofMinutes(3);
    private static final String COMPUTER = "192.168.1.1";
    private static final Pattern STEP =
            Pattern.compile("(?s)```sh\\n(?<block>.*?)```|\\*\\*(?<cable>Unplug|Plug) (?<host>\\w+)");
    private static final String WHOAMI =
            Dockerd.IMAGE + " /bin/sh -c 'echo Hostname: $HOSTNAME >/index.html; exec /bin/busybox httpd -f -h /'";

    private final Map<String, Debian> hosts = new TreeMap<>();
    private final Map<String, String> printed = new HashMap<>();
    private final List<String> messages = new CopyOnWriteArrayList<>();

    @Test
    void setsUpThreeHostsWithServiceAndMessages(Lab lab) throws IOException {
        Host computer = lab.host("computer", "eth0", COMPUTER + "/24");
        receiveMessages(computer, lab);
        bootHosts(lab);

        Matcher step = STEP.matcher(Files.readString(Path.of("../docs/tutorial.md")));
        while (step.find()) {
            if (step.group("block") != null) {
                follow(step.group("block"), computer);
            } else if (step.group("cable").equals("Unplug")) {
                assertThat(messages).anyMatch(text -> text.contains("reach this receiver"));
                messages.clear();
                host(step.group("host")).host().link().unplug();
                waitFor("a message about the move", SOON)
                        .until(() -> messages.stream()
                                .anyMatch(text -> text.contains("192.168.1.70 failed over to cube02")));
            } else {
                host(step.group("host")).host().link().plug();
                waitFor("the host to be back in the Swarm", SOON)
                        .until(() -> host("cube01").run("docker", "node", "ls").ok()
                                && host("cube03")
                                        .run("holdfast", "status", "--check")
                                        .ok());
            }
        }

        assertThat(output("holdfast status")).contains("MASTER", "cube01", "cube02", "cube03");
        assertThat(output("holdfast history")).contains("192.168.1.70 failed over from cube01 to cube02");
        assertThat(output("sudo holdfast whatif --lose cube01,cube02")).contains("cube03 forces a new cluster");
        host("cube01")
                .run("test", "-f", "/usr/share/doc/holdfast/docs/how-to/install.md")
                .orThrow();
    }

    private void follow(String block, Host computer) {
        List<String> lines = block.replace("\\\n", "").lines().toList();
        String where = lines.getFirst();
        List<String> commands = lines.subList(1, lines.size());
        if (where.equals("# on your computer")) {
            for (String command : commands) {
                String expected = command.substring(command.indexOf("# ") + 2);
                waitFor(command, SOON)
                        .until(
                                () -> computer.run("timeout", "3", "sh", "-c", command)
                                        .out()
                                        .strip(),
                                equalTo(expected));
            }
            return;
        }
        List<String> names = hosts.keySet().stream()
                .filter(name -> where.equals("# on each host") || where.contains(name))
                .toList();
        assertThat(names).as("the hosts that \"%s\" names", where).isNotEmpty();
        names.forEach(name -> commands.forEach(command -> type(name, command)));
    }

    private void type(String name, String command) {
        String line = command.replace("https://ntfy.sh", "http://ntfy.lan:8000")
                .replace("traefik/whoami", WHOAMI)
                .replace(
                        "SWMTKN-...",
                        output("sudo docker swarm join-token manager").replaceFirst("(?s).*(SWMTKN\\S+).*", "$1"));
        // join asks at a terminal for the token, and whether to start.
        Command.Output result = command.contains("holdfast join")
                ? host(name)
                        .run(
                                "sh",
                                "-c",
                                "printf '%s\\nyes\\n' $1 | script -qec \"$2\" /dev/null",
                                "sh",
                                output("sudo holdfast token"),
                                line)
                : host(name).run("sh", "-c", line);
        printed.put(command, result.orThrow().out());
        System.out.println(name + "$ " + command + "\n" + result.err() + result.out());
    }

    private Debian host(String name) {
        return Objects.requireNonNull(hosts.get(name), name);
    }

    private String output(String command) {
        return printed.getOrDefault(command, "");
    }

    private void bootHosts(Lab lab) throws IOException {
        Path deb = DebianPackageTest.build("1.0.0", lab.directory());
        for (int i = 0; i < 3; i++) {
            Host host = lab.host("cube0" + (i + 1), "eth0", "192.168.1." + (60 + i) + "/24");
            host.exec("ip", "route", "add", "default", "via", COMPUTER);
            Debian debian = Debian.bootWithDocker(Dockerd.start(host, lab), lab, DebianRoot.of("trixie", "sudo"));
            // systemd has set the host name from the file system that all lab hosts share.
            debian.run("hostname", host.name()).orThrow();
            debian.write("/etc/hosts", "127.0.0.1 localhost " + host.name() + "\n" + COMPUTER + " ntfy.lan\n");
            Files.copy(deb, host.directory().resolve("debian/upper").resolve(deb.getFileName()));
            hosts.put(host.name(), debian);
        }
    }

    private void receiveMessages(Host computer, Lab lab) {
        HttpServer server =
                computer.call(() -> HttpServer.create(new InetSocketAddress(8000), 0, "/YOUR-TOPIC", exchange -> {
                    try (exchange) {
                        messages.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
                        exchange.sendResponseHeaders(200, -1);
                    }
                }));
        server.start();
        lab.closeWithLab(() -> server.stop(0));
    }
}
