package dev.holdfast.config.script;

import static dev.holdfast.config.script.ScriptAnalysis.KeepalivedUse.QUERIES;
import static dev.holdfast.config.script.ScriptAnalysis.KeepalivedUse.STARTS;
import static dev.holdfast.config.script.ScriptAnalysis.KeepalivedUse.STOPS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.text.ShellWords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the detection of scripts that force a new Swarm cluster or control keepalived. The script under test is
 * written to the file {@code hook} in a temporary directory, next to helper files that it may call. In all
 * texts, {@code <dir>} is replaced by the path of that directory.
 */
class ScriptAnalysisTest {
    private static final String FORCE = "docker swarm init --force-new-cluster";

    @TempDir
    private Path directory;

    private String withDirectory(String text) {
        return text.replace("<dir>", directory.toString());
    }

    private Command writeScript(String name, String text) throws IOException {
        Path file = Files.writeString(directory.resolve(name), withDirectory(text));
        return Command.of(Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"))
                .toString());
    }

    @BeforeEach
    void writeHelperFiles() throws IOException {
        Files.createDirectory(directory.resolve("d"));
        writeScript("d/heal.sh", "#!/bin/sh\n" + FORCE);
        Files.writeString(directory.resolve("lib"), withDirectory("heal() { " + FORCE + "; }"));
        Files.writeString(
                directory.resolve("heal.service"), withDirectory("[Service]\nExecStart=-<dir>/d/heal.sh now"));
        Files.writeString(
                directory.resolve("web.service"), withDirectory("Description=no " + FORCE + "\nExecStart=/bin/true"));
        Files.writeString(directory.resolve("heal.yml"), withDirectory("- tasks:\n  - command: " + FORCE));
        Files.writeString(directory.resolve("body"), "{\"ForceNewCluster\": true}");
        Files.writeString(directory.resolve("heal.py"), "client.swarm.init(force_new_cluster=True)");
    }

    static Stream<Arguments> forcingScripts() {
        return Stream.of(
                arguments("hook:1", FORCE),
                arguments("hook:2", "true\ndocker swarm init \\\n  --force-new-cluster \\\n  --advertise-addr x"),
                arguments("hook:1", "docker swarm init --force-\\\nnew-cluster"),
                arguments("hook:2", "# a comment \\\n" + FORCE),
                arguments("hook:1", "[ $# -gt 0 ] && echo \"a # b\" && " + FORCE),
                arguments("hook:1", "echo \"result: $(" + FORCE + " 2>&1)\" >> /var/log/x"),
                arguments("hook:1", "out=`sudo " + FORCE + "=true`"),
                arguments("hook:1", "echo \"" + FORCE + "\" | at now"),
                arguments("hook:2", "o=--force-new-cluster\ndocker swarm init $o"),
                arguments("hook:3", "if x; then o=--force-new-cluster\nelse o=; fi\ndocker swarm init ${o}"),
                arguments("hook:2", "c=\"" + FORCE + "\"\neval \"$c\""),
                arguments("hook:2", "SUDO=\n$SUDO " + FORCE),
                arguments("hook:1", "o=(init --force-new-cluster)"),
                arguments("hook:1", "o+=\" --force-new-cluster\""),
                arguments("hook:2", "bash <<E\n" + FORCE + "\nE"),
                arguments("hook:1", "curl -d '{\"ForceNewCluster\": true}' http://x/swarm/init"),
                arguments(
                        "hook:2",
                        "b='{\"ListenAddr\": \"x\", \"ForceNewCluster\": true}'\ncurl -d \"$b\" http://x/swarm/init"),
                arguments(
                        "hook:3",
                        "#!/usr/bin/env python3\nrun([\"docker\", \"swarm\", \"init\",\n\"--force-new-cluster\"])"),
                arguments("hook:2", "#!/usr/bin/python3\nos.system(\"docker node ls | grep Leader || " + FORCE + "\")"),
                arguments("hook:2", "#!/usr/bin/perl\nprint `" + FORCE + "`;"),
                arguments("heal.sh:2", "#!/usr/bin/python3\nos.system(\"<dir>/d/heal.sh now\")"),
                arguments("heal.sh:2", "nohup timeout 9 <dir>/d/heal.sh &"),
                arguments("heal.sh:2", "D=\"$(cd \"$(dirname \"${BASH_SOURCE[0]}\")\" && pwd)\"\n\"$D/d/heal.sh\""),
                arguments("heal.sh:2", "cd <dir>/d && ./heal.sh"),
                arguments("heal.sh:2", "case $3 in MASTER) ${H:-<dir>/d/heal.sh};; esac"),
                arguments("heal.sh:2", "for f in <dir>/d/*; do $f; done"),
                arguments("heal.sh:2", "run-parts <dir>/d"),
                arguments("heal.sh:2", "<dir>/d/$3.sh"),
                arguments("lib:1", ". <dir>/lib"),
                arguments("lib:1", "source \"${0%/*}/lib\""),
                arguments("heal.py:1", "python3 -u <dir>/heal.py"),
                arguments("heal.sh:2", "sudo systemctl --no-block start <dir>/heal"),
                arguments("heal.sh:2", "service <dir>/heal.service restart"),
                arguments("heal.yml:2", "ansible-playbook -i hosts <dir>/heal.yml"),
                arguments("body:1", "curl -d @<dir>/body http://x/swarm/init"),
                arguments("hook:2", "docker swarm leave --force\ndocker swarm init"),
                arguments("hook:1", "die() { " + FORCE + "; }\ndie \"no leader\""),
                arguments("hook:1", "die \"forced: $(" + FORCE + ")\""),
                arguments("hook:1", "retry \"sudo " + FORCE + " --advertise-addr x\""),
                arguments("hook:1", "ansible all -a \"" + FORCE + "\""),
                arguments("hook:2", "cat <<E | sh\n" + FORCE + "\nE"),
                arguments("hook:2", "cat <<E >/tmp/later\n" + FORCE + "\nE"),
                arguments("hook:2", "#!/usr/bin/python3\nos.system(f\"{DOCKER} swarm init --force-new-cluster\")"));
    }

    @ParameterizedTest
    @MethodSource("forcingScripts")
    void findsForceInScript(String location, String text) throws IOException {
        assertThat(ScriptAnalysis.of(writeScript("hook", text)).findForce())
                .map(ScriptScanner::baseName)
                .contains(location);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "docker info | grep -q active || docker swarm init",
                "systemctl stop <dir>/heal; systemctl start <dir>/web",
                "# " + FORCE + "\ntrue # " + FORCE + "\n  #<dir>/d/heal.sh",
                "echo \"run " + FORCE + " by hand\" | mail root; logger " + FORCE,
                "m=\"try " + FORCE + "\"\necho \"$m\"",
                FORCE + "=false",
                "false || die \"consider " + FORCE + "\"",
                "false || die consider " + FORCE,
                "bail_out \"$HOST has no leader, try '" + FORCE + "'\"",
                "page \"" + FORCE + " may help\"",
                "page \"docker is sick: " + FORCE + "\"",
                "page \"try docker swarm leave --force, then docker swarm init\"",
                "curl -d '{\"text\": \"consider " + FORCE + "\"}' http://chat",
                "cat >&2 <<E\n" + FORCE + "\nE",
                "#!/usr/bin/python3\nsys.exit(\"consider " + FORCE + "\")",
                "#!/usr/bin/python3\nraise Sick(\"no leader on {}, run " + FORCE + "\".format(host))",
                "etcd --force-new-cluster",
                "pgrep -f force-new-cluster",
                "date >> <dir>/lib; chmod 700 <dir>/d/heal.sh; curl -T <dir>/lib x",
                "<dir>/hook; . /dev/zero; sh /no/such"
            })
    void findsNoForceInHarmlessScript(String text) throws IOException {
        assertThat(ScriptAnalysis.of(writeScript("hook", text)).findForce()).isEmpty();
    }

    static Stream<Arguments> forcingCommandLines() {
        return Stream.of(
                arguments("the command", "/usr/bin/" + FORCE),
                arguments("the command", "/bin/sh -c 'docker node ls | grep Leader || " + FORCE + "'"),
                arguments("heal.sh:2", "/bin/bash -c 'sleep 5; <dir>/d/heal.sh'"),
                arguments("lib:1", "/usr/bin/env bash -e <dir>/lib"),
                arguments("heal.py:1", "/usr/bin/python3 <dir>/heal.py"));
    }

    @ParameterizedTest
    @MethodSource("forcingCommandLines")
    void findsForceInCommandLine(String location, String text) {
        assertThat(ScriptAnalysis.of(new Command(ShellWords.split(withDirectory(text))))
                        .findForce())
                .map(ScriptScanner::baseName)
                .contains(location);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/usr/bin/logger no " + FORCE, "/bin/sh -c 'echo " + FORCE + " # " + FORCE + "'"})
    void findsNoForceInHarmlessCommandLine(String text) {
        assertThat(ScriptAnalysis.of(new Command(ShellWords.split(withDirectory(text))))
                        .findForce())
                .isEmpty();
    }

    static Stream<Arguments> scriptsUsingKeepalived() {
        return Stream.of(
                arguments(STOPS, "pgrep -x nginx >/dev/null || systemctl stop keepalived"),
                arguments(STOPS, "systemctl start nginx || sudo /bin/systemctl stop \\\n keepalived.service"),
                arguments(STOPS, "killall -0 nginx || service keepalived stop"),
                arguments(STOPS, "/etc/rc.d/init.d/keepalived stop"),
                arguments(STOPS, "killall -9 /usr/sbin/keepalived"),
                arguments(STOPS, "pkill -f '^keepalived$'"),
                arguments(STOPS, "pkill keepalive"),
                arguments(STOPS, "kill $(cat /var/run/keepalived.pid)"),
                arguments(STOPS, "kill `pidof keepalived`"),
                arguments(STOPS, "ps -ef | grep [k]eepalived | awk '{print $2}' | xargs kill"),
                arguments(STOPS, "S=keepalived; systemctl stop $S"),
                arguments(STOPS, "C=$(which systemctl)\n$C stop keepalived"),
                arguments(STOPS, "for s in nginx keepalived; do\nsystemctl stop \"$s\"\ndone"),
                arguments(STOPS, "su -c \"docker stop keepalived\""),
                arguments(STOPS, "#!/usr/bin/python3\ncall([\"systemctl\", \"stop\", \"keepalived\"])"),
                arguments(STOPS, "docker-compose stop keepalived"),
                arguments(STOPS, "stop_service() { systemctl stop \"$1\"; }\nstop_service keepalived"),
                arguments(QUERIES, "busctl get-property org.keepalived.Vrrp1 /x y State"),
                arguments(STARTS, "systemctl restart keepalived"),
                arguments(STARTS, "kill -HUP $(</run/keepalived.pid)"),
                arguments(STARTS, "/usr/sbin/keepalived -D"),
                arguments(QUERIES, "killall -0 keepalived"),
                arguments(QUERIES, "systemctl is-active keepalived || systemctl stop nginx"),
                arguments(QUERIES, "[ $(ps -C keepalived --no-header | wc -l) = 1 ]"),
                arguments(QUERIES, "ps ax | awk '/keepalived/ {print $1}'"),
                arguments(QUERIES, "test -f /run/keepalived.pid"));
    }

    @ParameterizedTest
    @MethodSource("scriptsUsingKeepalived")
    void classifiesUseOfKeepalived(ScriptAnalysis.KeepalivedUse use, String text) throws IOException {
        assertThat(ScriptAnalysis.of(writeScript("hook", text))
                        .findKeepalivedUses()
                        .values())
                .containsExactly(use);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "systemd-cat -t keepalived systemctl restart nginx",
                "sudo -u keepalived docker ps",
                "docker exec db mysql -u keepalived -e 'select 1'",
                "docker node update --label-rm keepalived x",
                "alert \"keepalived is MASTER\" \"service moved\"",
                "alert \"service moved\" keepalived",
                "service nginx restart; /etc/init.d/$1 start",
                "# systemctl stop keepalived",
                "systemctl stop nginx | logger -t keepalived",
                "echo \"systemctl stop keepalived\" >> /var/log/keepalived",
                "alert \"service keepalived is MASTER\"",
                "grep interface /etc/keepalived/keepalived.conf; mkdir /run/keepalived",
                "ps ax | grep nginx | grep -v keepalived",
                "systemctl restart keepalived-exporter",
                "mail root <<E\nThe keepalived service is MASTER\nE"
            })
    void ignoresUnrelatedMentionOfKeepalived(String text) throws IOException {
        assertThat(ScriptAnalysis.of(writeScript("hook", text))
                        .findKeepalivedUses()
                        .values())
                .isEmpty();
    }

    /** Without the scanner's limits, this script expands to 2^50 words. The timeout only keeps that from hanging. */
    @Test
    @Timeout(600)
    void findsForceAfterPathologicalLines() throws IOException {
        String pathologicalLines = "a='x y'\n" + "a=\"$a $a\"\n".repeat(50) + "eval \"$a\"\necho it's \"\n"
                + "$(".repeat(5000) + "\n" + "x".repeat(100_000) + "\0\n/[*\n";
        assertThat(ScriptAnalysis.of(writeScript("hook", pathologicalLines + FORCE))
                        .findForce())
                .isPresent();
    }

    @ParameterizedTest
    @CsvSource({
        "node = a, false",
        "swarm.heal.policy = observe, true",
        "swarm.heal.policy = manual, false",
        "swarm.heal.initial-policy = observe, false",
        "swarm.enabled = false, true",
        "vrrp.scripts-may-force = true, true"
    })
    void allowsForcingScriptsOnlyIfEnabledOrHealingIsOff(String setting, boolean isAllowed) throws Exception {
        assertThat(load(setting).config().scriptsMayForce()).isEqualTo(isAllowed);
    }

    @Test
    void listsSkippedProgramsInWarningWithoutTheirArguments() throws Exception {
        writeScript("d/heal.sh", "echo hunter2 >> /var/log/x\n" + FORCE + " --token hunter2\ntouch /run/x");
        LoadedConfig loaded = load(
                "vrrp.instances.A { interface = lo, virtual-router-id = 1, addresses = [\"10.0.0.1/8\"], notify.master = [\"<dir>/d\"] }");

        assertThat(loaded.warningsOnThisHost())
                .filteredOn(warning -> warning.reason() == ConfigWarning.WarningReason.SCRIPT_NOT_RUN)
                .singleElement()
                .asString()
                .contains("heal.sh:2 forces", "echo (heal.sh:1), touch (heal.sh:3)", "scripts-may-force")
                .doesNotContain("hunter2");
    }

    @Test
    void rejectsForcingCheckWithItsLine() throws Exception {
        String config =
                "vrrp { scripts.s.command = \"<dir>/d/heal.sh\", instances.A { interface = lo, virtual-router-id = 1,"
                        + " addresses = [\"10.0.0.1/8\"], track.scripts = [s] } }";
        assertThatThrownBy(() -> load(config))
                .isInstanceOf(ConfigException.class)
                .hasMessageContainingAll("a.conf:1", "forces a new Swarm", "heal.sh:2");

        // The check is accepted if forcing is allowed, if nothing tracks it, or if it only mentions the command.
        load(config + "\nholdfast.vrrp.scripts-may-force = true");
        load(config.replace("[s]", "[]"));
        writeScript("d/heal.sh", "false || die \"consider " + FORCE + "\"");
        load(config);
    }

    private LoadedConfig load(String setting) throws Exception {
        return new HoconLoader(Map.of(), () -> "a").load("a.conf", "holdfast." + withDirectory(setting));
    }
}
