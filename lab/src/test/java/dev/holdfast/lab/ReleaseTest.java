package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.SimpleFileServer;
import dev.holdfast.lab.Router.Mode;
import dev.holdfast.vrrp.election.TransitionReason;
import java.net.InetSocketAddress;
import java.net.URL;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Installs and upgrades Holdfast on fresh hosts with a real systemd, from a signed download site on a lab host. */
@EndToEnd
@Tag("soak")
@Tag("release")
class ReleaseTest {
    private static final Duration SOON = Polling.LIMIT;
    private static final String URL = "http://10.77.0.99:8000";
    private static final String INSTALL = "curl -fsSL " + URL + "/install.sh | sh";
    private static final String CONFIG = "/etc/holdfast/holdfast.conf";
    private static final String OLD = "1.0.0-rc.1";
    private static final String HTTPS_URL = "https://10.77.0.99:8443/site";
    private static final String NEW = "1.0.0";

    @TempDir
    private static Path directory;

    @BeforeAll
    static void publishTwoVersions() {
        shell("""
                export GNUPGHOME=$PWD/keys
                mkdir -m 700 keys
                trap 'gpgconf --kill gpg-agent' EXIT
                gpg --batch --passphrase '' --quick-generate-key test rsa2048 sign never
                for version in %s %s; do
                  "$deploy/deb/build" "$image" $version $version/apt
                  "$deploy/rpm/build" "$image" $version $version/rpm
                  "$deploy/tar/build" "$image" $version $version
                  "$deploy/release/sign" $version $version %s test
                done
                """.formatted(OLD, NEW, URL));
    }

    private static String shell(String script) {
        return Command.run(
                        Duration.ofMinutes(15),
                        List.of(
                                "env",
                                "--chdir=" + directory,
                                "SOURCE_DATE_EPOCH=1767225600",
                                "XZ_LEVEL=0",
                                "deploy=" + Path.of("../deploy").toAbsolutePath(),
                                "image=" + AgentProcess.executable().getParent().getParent(),
                                "sh",
                                "-ec",
                                script))
                .orThrow()
                .out()
                .strip();
    }

    private static Host serve(Lab lab) {
        offer(OLD);
        Host site = lab.host("site", "eth0", "10.77.0.99/24");
        HttpServer server = site.call(() -> {
            HttpServer files = SimpleFileServer.createFileServer(
                    new InetSocketAddress(8000), directory.resolve("site"), SimpleFileServer.OutputLevel.NONE);
            files.start();
            return files;
        });
        lab.closeWithLab(() -> server.stop(0));
        return site;
    }

    /** Also serves the site at {@link #HTTPS_URL}, with a certificate that the hosts trust. */
    private static void serveHttps(Host site, List<Debian> hosts) {
        String certificate = shell("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=site"
                + " -addext subjectAltName=IP:10.77.0.99 -keyout tls.key | tee tls.crt");
        site.start(
                "https",
                "sh",
                "-c",
                "cd " + directory + " && exec openssl s_server -quiet -WWW -accept 8443 -key tls.key -cert tls.crt");
        for (Debian host : hosts) {
            host.write("/usr/local/share/ca-certificates/site.crt", certificate + "\n");
            on(host, "update-ca-certificates");
            waitFor("HTTPS", SOON)
                    .until(() ->
                            host.run("curl", "-fs", HTTPS_URL + "/install.sh").ok());
        }
    }

    private static void offer(String version) {
        shell("rm -rf site && cp -a " + version + " site");
    }

    private static String on(Debian host, String script) {
        return host.run("sh", "-ec", script).orThrow().out();
    }

    /** Asserts that each MASTER kept the VIP until a successor had taken it, and that no host waited for a timeout. */
    private static void assertOnlyHandoversSince(Instant since, List<Debian> hosts) {
        String journals = hosts.stream()
                .map(host -> on(host, "journalctl --unit holdfast --output cat --since @" + since.getEpochSecond()))
                .collect(Collectors.joining());

        assertThat(journals)
                .contains(TransitionReason.MASTER_RESIGNED.text(), " took over with priority ")
                .doesNotContain(TransitionReason.MASTER_DOWN.text(), "no other host took over");
    }

    /** Covers both Debian 13 and Debian 12. */
    @Test
    void threeHostsInstallAndKeepVipThroughUpgrade(Lab lab) {
        serve(lab);
        List<Debian> hosts = List.of(
                Debian.boot(lab.host("a"), lab, DebianRoot.of("trixie")),
                Debian.boot(lab.host("b"), lab, DebianRoot.of("trixie")),
                Debian.boot(lab.host("c"), lab, DebianRoot.of("bookworm", "dnf", "rpm")));
        Debian first = hosts.getFirst();
        shell("sed -i 's/^Date:/Label: forged\\nDate:/' site/apt/InRelease");
        assertThat(first.run("sh", "-c", INSTALL).err()).contains("is not signed");
        offer(OLD);
        Instant began = Instant.now();
        for (Debian host : hosts) {
            assertThat(on(host, INSTALL)).contains("To create a cluster, run: sudo holdfast init");
            assertThat(on(host, "apt-get update -o Dir::Etc::SourceList=- 2>&1"))
                    .contains(URL)
                    .doesNotContain("W: ");
            on(
                    host,
                    host.equals(first)
                            ? "holdfast init --vip " + Router.VIP
                            : "echo " + on(first, "holdfast token").strip() + " | holdfast join --token-file - "
                                    + Router.VIP);
            assertThat(host.run("holdfast", "doctor").out()).contains("[agent-not-running]");
            on(host, "systemctl start holdfast");
            lab.awaitSoleOwner(first.host(), Router.VIP, SOON);
        }
        waitFor("hosts in an ordinary user's status", SOON)
                .until(
                        () -> on(first, "setpriv --reuid=nobody --clear-groups holdfast")
                                .lines()
                                .filter(line -> line.matches("\\S+  .*  (MASTER|BACKUP)\\b.*"))
                                .count(),
                        equalTo(3L));
        System.out.println("From nothing to an address on three hosts: "
                + Duration.between(began, Instant.now()).toSeconds() + " s");
        Probe probe = new Probe(
                lab.host("client"), Router.VIP, hosts.stream().map(Debian::host).toList());
        lab.closeWithLab(probe);
        waitFor("an answer", SOON).until(() -> probe.currentResponder().isPresent());
        Instant upgrade = Instant.now();

        offer(NEW);
        for (Debian host : hosts) {
            on(host, INSTALL);
            assertThat(on(host, "dpkg-query --show holdfast")).endsWith(NEW + "\n");
            waitFor("the upgraded host to stand by", SOON)
                    .until(() -> on(host, "cat /run/holdfast/state").contains("BACKUP")
                            && lab.ownersOf(Router.VIP).size() == 1);
        }

        assertOnlyHandoversSince(upgrade, hosts);
        waitFor("an answer after the upgrade", SOON)
                .until(() -> probe.currentResponder().isPresent());
    }

    /**
     * The lab cannot get Ubuntu 22.04. Its systemd, apt and C library are newer than those of Debian 11 and older than
     * those of Debian 12, so testing both covers it.
     */
    @Test
    @EnabledIfSystemProperty(
            named = "java.vendor",
            matches = ".*Adoptium.*",
            disabledReason = "other Javas need a newer C library")
    void installsOnDebian11(Lab lab) {
        serve(lab);
        installUpgradeAndRemove(
                lab, Debian.boot(lab.host("a"), lab, DebianRoot.of("bullseye")), "apt-get purge -y holdfast");
    }

    /** Debian has dnf too. Its RPM database is empty, so an empty package stands in for the base system. */
    @Test
    void installsWithDnf(Lab lab) {
        serve(lab);
        Debian host = Debian.boot(lab.host("a"), lab, DebianRoot.of("bookworm", "dnf", "rpm"));
        shell("""
                printf '%s\\n' 'Name: base' 'Version: 1' 'Release: 1' 'Summary: base' 'License: none' 'BuildArch: noarch' \\
                  'Provides: system-release, glibc = 2.36, coreutils, grep, sed, iproute, /bin/sh' \\
                  'Provides: libz.so.1()(64bit), libstdc++.so.6()(64bit), libgcc_s.so.1()(64bit)' %description base %files >base.spec
                rpmbuild -bb --quiet --define "_topdir $PWD/base" base.spec
                cp base/RPMS/noarch/*.rpm site/base.rpm
                """);
        on(host, "rm /usr/bin/apt-get && dnf install -y " + URL + "/base.rpm");
        on(host, "printf '[main]\\nskip_if_unavailable=True\\n' >/etc/dnf/dnf.conf");
        shell("echo >>site/rpm/repodata/repomd.xml");
        assertThat(host.run("sh", "-c", INSTALL).err())
                .contains("GPG signature verification error")
                .doesNotContain("Ignoring repositories");
        offer(OLD);

        installUpgradeAndRemove(lab, host, "dnf remove -y holdfast");
    }

    @Test
    void failedRpmUpgradeLeavesOldAgentRunning(Lab lab) {
        serve(lab);
        Debian host = Debian.boot(lab.host("a"), lab, DebianRoot.of("bookworm", "dnf", "rpm"));
        Host other = lab.host("b");
        AgentProcess.start(other, Router.of(Mode.V2_MULTICAST, 100).holdfast(other));
        String upgrade = "rpm --upgrade --nodeps --ignoresize " + URL + "/";
        on(host, upgrade + shell("cd site && ls rpm/*.rpm"));
        host.write(CONFIG, Router.of(Mode.V2_MULTICAST, 200).holdfast(host.host()));
        on(host, "systemctl start holdfast");
        lab.awaitSoleOwner(host.host(), Router.VIP, SOON);
        offer(NEW);
        on(host, "mount --bind --read-only /usr/lib/holdfast /usr/lib/holdfast");

        assertThat(host.run("sh", "-c", upgrade + shell("cd site && ls rpm/*.rpm"))
                        .err())
                .contains("unpacking of archive failed");

        lab.awaitSoleOwner(host.host(), Router.VIP, SOON);
        assertThat(on(host, "journalctl --unit holdfast")).doesNotContain("Holdfast has stopped");
    }

    @Test
    void installsWithoutPackageManager(Lab lab) {
        serve(lab);
        Debian host = Debian.boot(lab.host("a"), lab, DebianRoot.of("bookworm", "dnf", "rpm"));
        on(host, "rm /usr/bin/apt-get /usr/bin/dnf");
        shell("cd site && for file in *.tar.gz; do echo >>$file; done");
        assertThat(host.run("sh", "-c", INSTALL).err()).contains("checksum verification failed");
        shell("cd site && sha256sum *.tar.gz >SHA256SUMS");
        assertThat(host.run("sh", "-c", INSTALL).err()).contains("signature verification failed");
        offer(OLD);

        installUpgradeAndRemove(
                lab,
                host,
                "cd /tmp; curl -fsS " + URL + "/" + shell("cd " + NEW + " && ls *.tar.gz")
                        + " | tar -xz; holdfast-*/install.sh --remove");
    }

    private static void installUpgradeAndRemove(Lab lab, Debian host, String remove) {
        Host other = lab.host("b");
        AgentProcess.start(other, Router.of(Mode.V2_MULTICAST, 100).holdfast(other));
        assertThat(on(host, INSTALL)).contains("To create a cluster, run: sudo holdfast init");
        String config = Router.of(Mode.V2_MULTICAST, 200).holdfast(host.host());
        host.write(CONFIG, config);
        on(host, "systemctl is-enabled holdfast && systemctl start holdfast");
        lab.awaitSoleOwner(host.host(), Router.VIP, SOON);
        String process = host.property("holdfast", "MainPID");

        on(host, INSTALL);
        assertThat(host.property("holdfast", "MainPID"))
                .as("the process ID without a new version")
                .isEqualTo(process);

        offer(NEW);
        on(host, INSTALL);

        lab.awaitSoleOwner(host.host(), Router.VIP, SOON);
        assertThat(host.property("holdfast", "MainPID")).isNotEqualTo(process);
        assertThat(on(host, "cat " + CONFIG)).isEqualTo(config);
        assertThat(on(host, "journalctl --unit holdfast"))
                .contains("stopped (" + other.address() + " took over")
                .doesNotContain("slower");

        on(host, remove);

        lab.awaitSoleOwner(other, Router.VIP, SOON);
        assertThat(on(host, "find /usr /etc/systemd -name '*holdfast*'")).isEmpty();
    }

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void ansibleInstallsJoinsAndUpgradesHostByHost(Lab lab) {
        Host site = serve(lab);
        List<Debian> hosts = Stream.of("a", "b")
                .map(name -> Debian.boot(lab.host(name), lab, DebianRoot.of("trixie", "python3", "ca-certificates")))
                .toList();
        Debian first = hosts.getFirst();
        String upgrade = "--extra-vars=holdfast_upgrade=true";
        serveHttps(site, hosts);

        Command.Output overHttp = play(hosts, "--extra-vars=holdfast_url=" + URL);
        assertThat(overHttp.ok()).isFalse();
        assertThat(overHttp.out()).contains("an https:// address");

        Command.Output installed = play(hosts, "-vvvv").orThrow();

        lab.awaitSoleOwner(first.host(), Router.VIP, SOON);
        String token = on(first, "holdfast token").strip();
        assertThat(installed.out() + installed.err()).doesNotContain(token);
        for (Debian host : hosts) {
            assertThat(on(host, "holdfast token")).contains(token);
            assertThat(on(host, "journalctl --all --output=export"))
                    .contains("ansible")
                    .doesNotContain(token);
        }

        // A second run changes nothing, even if it may upgrade.
        List<String> processes = processes(hosts);
        assertThat(play(hosts, upgrade).orThrow().out()).containsPattern("(?s)(changed=0 .*){2}");
        assertThat(processes(hosts)).isEqualTo(processes);

        // The playbook stops at the first host on which the new version cannot start.
        offer(NEW);
        on(first, "echo 'holdfast.nonsense = 1' >>" + CONFIG);
        Command.Output stopped = play(hosts, upgrade);
        assertThat(stopped.ok()).isFalse();
        assertThat(stopped.out()).contains("nonsense");
        assertThat(processes(hosts)).isEqualTo(processes);
        on(first, "sed -i /nonsense/d " + CONFIG);

        Probe probe = new Probe(
                lab.host("client"), Router.VIP, hosts.stream().map(Debian::host).toList());
        lab.closeWithLab(probe);
        waitFor("an answer", SOON).until(() -> probe.currentResponder().isPresent());
        Instant began = Instant.now();
        assertThat(play(hosts, upgrade).orThrow().out()).containsPattern("(?s)(changed=1 .*){2}");
        hosts.forEach(host -> assertThat(on(host, "dpkg-query --show holdfast")).endsWith(NEW + "\n"));
        assertOnlyHandoversSince(began, hosts);
        waitFor("an answer after the upgrade", SOON)
                .until(() -> probe.currentResponder().isPresent());

        // When the first host is reinstalled, it must never create a second cluster.
        on(first, "apt-get purge -y holdfast && rm -rf /etc/holdfast /var/lib/holdfast");
        Command.Output alone = play(hosts, "--limit=a", "--extra-vars={\"holdfast_hosts\": [\"a\", \"unreachable\"]}");
        assertThat(alone.ok()).isFalse();
        assertThat(alone.out()).contains("may belong to a cluster");
        play(hosts, "--limit=a").orThrow();
        assertThat(on(first, "holdfast token")).contains(token);
    }

    private static List<String> processes(List<Debian> hosts) {
        return hosts.stream().map(host -> host.property("holdfast", "MainPID")).toList();
    }

    /** Runs the shipped playbook. In place of ssh, a script enters the host and runs its last argument. */
    private static Command.Output play(List<Debian> hosts, String... options) {
        Host first = hosts.getFirst().host();
        StringBuilder inventory = new StringBuilder(
                """
                unreachable ansible_ssh_executable=%s
                [all:vars]
                ansible_user=root
                ansible_python_interpreter=/usr/bin/python3
                holdfast_url=%s
                holdfast_vip=%s/24
                [holdfast]
                """.formatted(first.writeScript("no-ssh", "#!/bin/sh\nexit 255\n"), HTTPS_URL, Router.VIP));
        for (Debian host : hosts) {
            Path ssh = host.host().writeScript("ssh", """
                    #!/bin/bash
                    exec %s sh -c "${@: -1}"
                    """.formatted(String.join(" ", host.enter())));
            inventory.append(host.host().name() + " ansible_ssh_executable=" + ssh + "\n");
        }
        List<String> command = new ArrayList<>(List.of(
                "env",
                "LC_ALL=C.UTF-8",
                "HOME=" + directory,
                "ansible-playbook",
                "--connection=ssh",
                "--inventory=" + first.write("inventory.ini", inventory.toString()),
                Path.of("../deploy/ansible/holdfast.yml").toAbsolutePath().toString()));
        command.addAll(List.of(options));
        return Command.run(Duration.ofMinutes(10), command);
    }
}
