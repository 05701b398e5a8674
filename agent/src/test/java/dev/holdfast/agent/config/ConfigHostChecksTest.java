package dev.holdfast.agent.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.config.ConfigHostChecks.Host;
import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.agent.user.User;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigHostChecksTest {
    /** A keepalived.conf has its own words. */
    @Test
    void theLinesOfAKeepalivedConfAreNamedByItsKeywords(@TempDir Path folder) throws Exception {
        Path file = Files.writeString(folder.resolve("k.conf"), """
                vrrp_instance VI_1 {
                  interface nosuch0
                  virtual_router_id 51
                  virtual_ipaddress { 10.0.0.70/24 }
                }
                """);

        assertThat(ConfigHostChecks.of(ConfigLoader.loadForCheck(file), Host.ofThisHost()))
                .extracting(ConfigWarning::key)
                .containsExactly("vrrp_instance VI_1: interface");
        assertThat(ConfigLoader.isKeepalived(file)).isTrue();
    }

    private static final String CONFIG = """
            holdfast {
              vrrp.instances.VI_1 {
                interface = eth0
                virtual-router-id = 51
                addresses = ["10.0.0.70/24"]
                unicast { source = "10.0.0.60", peers = ["10.0.0.61"] }
                track.interfaces = [eth1]
                track.scripts = [check]
                notify.any = ["/etc/holdfast/notify.sh"]
              }
              vrrp.scripts.check {
                command = ["/bin/sh", "/opt/check.sh"]
                user = checker
              }
              swarm.advertise-address = "10.0.0.60"
            }
            """;

    /** A host that has what is named. */
    private record FakeHost(
            Set<String> interfaces,
            Set<String> addresses,
            Set<String> users,
            Map<Path, String> programs,
            Set<Path> data)
            implements Host {
        @Override
        public boolean hasInterface(String name) {
            return interfaces.contains(name);
        }

        @Override
        public Optional<String> masterOf(String interfaceName) {
            return interfaceName.startsWith("port") ? Optional.of("br0") : Optional.empty();
        }

        @Override
        public boolean hasAddress(InetAddress address) {
            return addresses.contains(address.getHostAddress());
        }

        @Override
        public Optional<User> user(String name) {
            if (name.equals("root")) {
                return Optional.of(new User(0, 0));
            }
            return Optional.of(name)
                    .filter(users::contains)
                    .map(_ -> new User(name.equals("toor") ? 0 : 5, name.endsWith(":root") ? 0 : 5));
        }

        @Override
        public boolean hasFile(Path path) {
            return programs.containsKey(path) || data.contains(path);
        }

        @Override
        public boolean hasDirectory(Path path) {
            return path.equals(Path.of("/etc/holdfast/notify.d"));
        }

        @Override
        public boolean canExecute(Path path) {
            return programs.containsKey(path);
        }

        @Override
        public Optional<UnsafeScriptPath> findUnsafePath(Command command) {
            return command.program().endsWith("open.sh")
                    ? Optional.of(new UnsafeScriptPath(
                            command.program(), ScriptWritePolicy.GROUP, "the user ann can change it", "chown root it"))
                    : Optional.empty();
        }
    }

    private static LoadedConfig loaded() throws ConfigException {
        return new HoconLoader(Map.of(), () -> "h").load("test.conf", CONFIG);
    }

    @Test
    void aHostThatHasEverythingIsNotWarnedAbout() throws ConfigException {
        Host host = new FakeHost(
                Set.of("eth0", "eth1"),
                Set.of("10.0.0.60"),
                Set.of("checker"),
                Map.of(Path.of("/bin/sh"), "", Path.of("/etc/holdfast/notify.sh"), "#!/bin/sh"),
                Set.of());

        assertThat(ConfigHostChecks.of(loaded(), host)).isEmpty();
    }

    /** The agent refuses such a script, so the check must warn of it. */
    @ParameterizedTest
    @CsvSource({"toor, true", "checker:root, true", "checker, false"})
    void aUserWithTheIdOrGroupOfRootCountsAsRoot(String user, boolean warned) throws ConfigException {
        Host host = new FakeHost(Set.of("eth0", "eth1"), Set.of("10.0.0.60"), Set.of(user), Map.of(), Set.of());
        LoadedConfig loaded = new HoconLoader(Map.of(), () -> "h")
                .load("test.conf", CONFIG.replace("/bin/sh", "/opt/open.sh").replace("checker", '"' + user + '"'));

        assertThat(ConfigHostChecks.of(loaded, host).stream()
                        .anyMatch(one -> one.text().contains("chown root it")))
                .isEqualTo(warned);
    }

    @Test
    void aPortOfABridgeHasNoAddressesAndTheBridgeIsNamed() throws ConfigException {
        LoadedConfig loaded = new HoconLoader(Map.of(), () -> "h").load("test.conf", """
                holdfast.swarm.enabled = false
                holdfast.vrrp.instances.VI_1 {
                  interface = port0
                  virtual-router-id = 51
                  addresses = [
                    { address = "10.0.0.70/24", device = eth0 }
                    { address = "10.0.1.70/24", device = port1 }
                  ]
                  track.interfaces = [port0]
                }
                """);
        Host host = new FakeHost(Set.of("port0", "port1", "eth0"), Set.of(), Set.of(), Map.of(), Set.of());

        assertThat(ConfigHostChecks.permanentWarnings(loaded, host))
                .hasSize(2)
                .allSatisfy(warning -> {
                    assertThat(warning.reason()).isEqualTo(WarningReason.INTERFACE_IS_PORT);
                    assertThat(warning.message()).contains("is a port of br0", "write br0");
                })
                .extracting(warning -> warning.position().line())
                .containsExactly(3, 7);
    }

    @Test
    void whatTheHostLacksIsAWarningWithItsLine() throws ConfigException {
        Host host = new FakeHost(Set.of(), Set.of(), Set.of(), Map.of(), Set.of(Path.of("/etc/holdfast/notify.sh")));

        assertThat(ConfigHostChecks.of(loaded(), host))
                .extracting(warning -> warning.position().line() + " " + warning.reason())
                .containsExactly(
                        "3 INTERFACE_MISSING",
                        "6 ADDRESS_MISSING",
                        "7 INTERFACE_MISSING",
                        "9 SCRIPT_NOT_EXECUTABLE",
                        "12 SCRIPT_MISSING",
                        "13 USER_MISSING",
                        "15 ADDRESS_MISSING");
    }

    @Test
    void aDirectoryOfHooksIsNoMissingScript() throws ConfigException {
        LoadedConfig loaded = new HoconLoader(Map.of(), () -> "this-host").load("test.conf", """
                holdfast.vrrp.instances.VI_1 {
                  interface = eth0
                  virtual-router-id = 51
                  addresses = ["10.0.0.70/24"]
                  notify { any = [/etc/holdfast/notify.d], master = [/etc/holdfast/other.d] }
                }
                """);
        Host host = new FakeHost(Set.of("eth0"), Set.of(), Set.of(), Map.of(), Set.of());

        assertThat(ConfigHostChecks.of(loaded, host))
                .extracting(ConfigWarning::key)
                .containsExactly("holdfast.vrrp.instances.VI_1.notify.master[0]");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            script-writers = group | /bin/open.sh                             | the user ann can change it, which runs as root; chown root it
            script-writers = root  | /bin/open.sh                             | the user ann can change it, so it does not run as root; chown root it
            script-writers = root  | { command = /bin/open.sh, user = root }  | the user ann can change it, so it does not run as root; chown root it
            script-writers = root  | { command = /bin/open.sh, user = ann }   |
            script-writers = root  | { command = /bin/open.sh, user = bob }   | this host has no user bob
            """)
    void whoCanChangeWhatRunsAsRootIsNamed(String writers, String hook, String expected) throws ConfigException {
        LoadedConfig loaded =
                new HoconLoader(Map.of(), () -> "this-host").load("test.conf", """
                holdfast.vrrp.%s
                holdfast.vrrp.instances.VI_1 {
                  interface = eth0
                  virtual-router-id = 51
                  addresses = ["10.0.0.70/24"]
                  notify.any = [%s]
                }
                """.formatted(writers, hook));
        Host host = new FakeHost(
                Set.of("eth0"), Set.of(), Set.of("ann", "root"), Map.of(Path.of("/bin/open.sh"), ""), Set.of());

        assertThat(ConfigHostChecks.of(loaded, host))
                .extracting(ConfigWarning::text)
                .isEqualTo(expected == null ? List.of() : List.of(expected));
    }

    @Test
    void thisHostHasALoopbackAndAShellAndRoot() {
        Host host = Host.ofThisHost();

        assertThat(host.hasInterface("lo")).isTrue();
        assertThat(host.hasInterface("no-such-if0")).isFalse();
        assertThat(host.hasUser("root")).isTrue();
        assertThat(host.hasUser("no-such-user")).isFalse();
        assertThat(host.hasFile(Path.of("/bin/sh"))).isTrue();
        assertThat(host.hasFile(Path.of("/bin"))).isFalse();
        assertThat(host.canExecute(Path.of("/bin/sh"))).isTrue();
        assertThat(host.hasAddress(InetAddress.ofLiteral("192.0.2.1"))).isFalse();
    }
}
