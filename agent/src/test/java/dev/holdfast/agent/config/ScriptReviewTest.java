package dev.holdfast.agent.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.agent.script.ScriptResult;
import dev.holdfast.agent.script.ScriptRunner;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.text.ShellWords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** In the tables ~ ends a line, FORCE is the whole docker command, and HERE is the scripts' folder. */
class ScriptReviewTest {
    @TempDir
    private Path folder;

    private String text(String row) {
        return row.replace("~", "\n")
                .replace("FORCE", "docker swarm init --force-new-cluster")
                .replace("HERE", folder.toString());
    }

    private Command script(String name, String row) throws IOException {
        Path file = Files.writeString(folder.resolve(name), text(row));
        return Command.of(Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"))
                .toString());
    }

    @BeforeEach
    void otherFiles() throws IOException {
        Files.createDirectory(folder.resolve("d"));
        script("d/heal.sh", "#!/bin/sh~FORCE");
        Files.writeString(folder.resolve("lib"), text("heal() { FORCE; }"));
        Files.writeString(folder.resolve("heal.service"), text("[Service]~ExecStart=-HERE/d/heal.sh now"));
        Files.writeString(folder.resolve("web.service"), text("Description=no FORCE~ExecStart=/bin/true"));
        Files.writeString(folder.resolve("heal.yml"), text("- tasks:~  - command: FORCE"));
        Files.writeString(folder.resolve("body"), "{\"ForceNewCluster\": true}");
        Files.writeString(folder.resolve("heal.py"), "client.swarm.init(force_new_cluster=True)");
    }

    @ParameterizedTest
    @CsvSource(delimiterString = "=>", quoteCharacter = '§', textBlock = """
            a:1       => FORCE
            a:2       => true~docker swarm init \\~  --force-new-cluster \\~  --advertise-addr x
            a:1       => docker swarm init --force-\\~new-cluster
            a:2       => # a comment \\~FORCE
            a:1       => [ $# -gt 0 ] && echo "a # b" && FORCE
            a:1       => echo "result: $(FORCE 2>&1)" >> /var/log/x
            a:1       => out=`sudo FORCE=true`
            a:1       => echo "FORCE" | at now
            a:2       => o=--force-new-cluster~docker swarm init $o
            a:3       => if x; then o=--force-new-cluster~else o=; fi~docker swarm init ${o}
            a:2       => c="FORCE"~eval "$c"
            a:2       => SUDO=~$SUDO FORCE
            a:1       => o=(init --force-new-cluster)
            a:1       => o+=" --force-new-cluster"
            a:2       => bash <<E~FORCE~E
            a:1       => curl -d '{"ForceNewCluster": true}' http://x/swarm/init
            a:2       => b='{"ListenAddr": "x", "ForceNewCluster": true}'~curl -d "$b" http://x/swarm/init
            a:3       => #!/usr/bin/env python3~run(["docker", "swarm", "init",~"--force-new-cluster"])
            a:2       => #!/usr/bin/python3~os.system("docker node ls | grep Leader || FORCE")
            a:2       => #!/usr/bin/perl~print `FORCE`;
            heal.sh:2 => #!/usr/bin/python3~os.system("HERE/d/heal.sh now")
            heal.sh:2 => nohup timeout 9 HERE/d/heal.sh &
            heal.sh:2 => D="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"~"$D/d/heal.sh"
            heal.sh:2 => cd HERE/d && ./heal.sh
            heal.sh:2 => case $3 in MASTER) ${H:-HERE/d/heal.sh};; esac
            heal.sh:2 => for f in HERE/d/*; do $f; done
            heal.sh:2 => run-parts HERE/d
            heal.sh:2 => HERE/d/$3.sh
            lib:1     => . HERE/lib
            lib:1     => source "${0%/*}/lib"
            heal.py:1 => python3 -u HERE/heal.py
            heal.sh:2 => sudo systemctl --no-block start HERE/heal
            heal.sh:2 => service HERE/heal.service restart
            heal.yml:2 => ansible-playbook -i hosts HERE/heal.yml
            body:1    => curl -d @HERE/body http://x/swarm/init
            a:2       => docker swarm leave --force~docker swarm init
            -         => docker info | grep -q active || docker swarm init
            -         => systemctl stop HERE/heal; systemctl start HERE/web
            -         => # FORCE~true # FORCE~  #HERE/d/heal.sh
            -         => echo "run FORCE by hand" | mail root; logger FORCE
            -         => m="try FORCE"~echo "$m"
            -         => FORCE=false
            -         => false || die "consider FORCE"
            -         => false || die consider FORCE
            -         => bail_out "$HOST has no leader, try 'FORCE'"
            -         => page "FORCE may help"
            -         => page "docker is sick: FORCE"
            -         => page "try docker swarm leave --force, then docker swarm init"
            -         => curl -d '{"text": "consider FORCE"}' http://chat
            -         => cat >&2 <<E~FORCE~E
            -         => #!/usr/bin/python3~sys.exit("consider FORCE")
            -         => #!/usr/bin/python3~raise Sick("no leader on {}, run FORCE".format(host))
            a:1       => die() { FORCE; }~die "no leader"
            a:1       => die "forced: $(FORCE)"
            a:1       => retry "sudo FORCE --advertise-addr x"
            a:1       => ansible all -a "FORCE"
            a:2       => cat <<E | sh~FORCE~E
            a:2       => cat <<E >/tmp/later~FORCE~E
            a:2       => #!/usr/bin/python3~os.system(f"{DOCKER} swarm init --force-new-cluster")
            -         => etcd --force-new-cluster
            -         => pgrep -f force-new-cluster
            -         => date >> HERE/lib; chmod 700 HERE/d/heal.sh; curl -T HERE/lib x
            -         => HERE/a; . /dev/zero; sh /no/such
            """)
    void aForceInAScript(String place, String row) throws IOException {
        assertThat(ScriptReview.of(script("a", row))
                        .force()
                        .map(ScriptReader::name)
                        .orElse("-"))
                .isEqualTo(place);
    }

    @ParameterizedTest
    @CsvSource(delimiterString = "=>", quoteCharacter = '§', textBlock = """
            the command => /usr/bin/FORCE
            the command => /bin/sh -c 'docker node ls | grep Leader || FORCE'
            heal.sh:2   => /bin/bash -c 'sleep 5; HERE/d/heal.sh'
            lib:1       => /usr/bin/env bash -e HERE/lib
            heal.py:1   => /usr/bin/python3 HERE/heal.py
            -           => /usr/bin/logger no FORCE
            -           => /bin/sh -c 'echo FORCE # FORCE'
            """)
    void aForceInACommand(String place, String row) {
        assertThat(ScriptReview.of(new Command(ShellWords.split(text(row))))
                        .force()
                        .map(ScriptReader::name)
                        .orElse("-"))
                .isEqualTo(place);
    }

    @ParameterizedTest
    @CsvSource(delimiterString = "=>", quoteCharacter = '§', textBlock = """
            STOPS  => pgrep -x nginx >/dev/null || systemctl stop keepalived
            STOPS  => systemctl start nginx || sudo /bin/systemctl stop \\~ keepalived.service
            STOPS  => killall -0 nginx || service keepalived stop
            STOPS  => /etc/rc.d/init.d/keepalived stop
            STOPS  => killall -9 /usr/sbin/keepalived
            STOPS  => pkill -f '^keepalived$'
            STOPS  => pkill keepalive
            STOPS  => kill $(cat /var/run/keepalived.pid)
            STOPS  => kill `pidof keepalived`
            STOPS  => ps -ef | grep [k]eepalived | awk '{print $2}' | xargs kill
            STOPS  => S=keepalived; systemctl stop $S
            STOPS  => C=$(which systemctl)~$C stop keepalived
            STOPS  => for s in nginx keepalived; do~systemctl stop "$s"~done
            STOPS  => su -c "docker stop keepalived"
            STOPS  => #!/usr/bin/python3~call(["systemctl", "stop", "keepalived"])
            STOPS  => docker-compose stop keepalived
            STOPS  => stop_service() { systemctl stop "$1"; }~stop_service keepalived
            ASKS   => busctl get-property org.keepalived.Vrrp1 /x y State
                   => systemd-cat -t keepalived systemctl restart nginx
                   => sudo -u keepalived docker ps
                   => docker exec db mysql -u keepalived -e 'select 1'
                   => docker node update --label-rm keepalived x
                   => alert "keepalived is MASTER" "service moved"
                   => alert "service moved" keepalived
            STARTS => systemctl restart keepalived
            STARTS => kill -HUP $(</run/keepalived.pid)
            STARTS => /usr/sbin/keepalived -D
            ASKS   => killall -0 keepalived
            ASKS   => systemctl is-active keepalived || systemctl stop nginx
            ASKS   => [ $(ps -C keepalived --no-header | wc -l) = 1 ]
            ASKS   => ps ax | awk '/keepalived/ {print $1}'
            ASKS   => test -f /run/keepalived.pid
                   => service nginx restart; /etc/init.d/$1 start
                   => # systemctl stop keepalived
                   => systemctl stop nginx | logger -t keepalived
                   => echo "systemctl stop keepalived" >> /var/log/keepalived
                   => alert "service keepalived is MASTER"
                   => grep interface /etc/keepalived/keepalived.conf; mkdir /run/keepalived
                   => ps ax | grep nginx | grep -v keepalived
                   => systemctl restart keepalived-exporter
                   => mail root <<E~The keepalived service is MASTER~E
            """)
    void aLineThatAddressesKeepalived(ScriptReview.Use use, String row) throws IOException {
        assertThat(List.copyOf(ScriptReview.of(script("a", row)).keepalived().values()))
                .isEqualTo(use == null ? List.of() : List.of(use));
    }

    @Test
    @Timeout(60)
    void oddTextHidesNothingBelowIt() throws IOException {
        String odd = "a='x y'~" + "a=\"$a $a\"~".repeat(50) + "eval \"$a\"~echo it's \"~" + "$(".repeat(5000) + "~"
                + "x".repeat(100_000) + "\0~/[*~";
        assertThat(ScriptReview.of(script("a", odd + "FORCE")).force()).isPresent();
    }

    @ParameterizedTest
    @CsvSource({
        "node = a, false",
        "swarm.heal.policy = observe, true",
        "swarm.enabled = false, true",
        "vrrp.scripts-may-force = true, true"
    })
    void whenItRuns(String setting, boolean runs) throws Exception {
        boolean mayForce = load(setting).config().scriptsMayForce();
        List<ScriptResult> results = new ArrayList<>();

        ScriptRunner.run(
                script("a", "#!/bin/sh~touch HERE/ran~exit~FORCE"),
                Optional.empty(),
                ScriptWritePolicy.EVERYBODY,
                mayForce,
                Duration.ofMinutes(1),
                results::add);

        assertThat(Files.exists(folder.resolve("ran"))).isEqualTo(runs);
        assertThat(results.getFirst().success()).isEqualTo(runs);
    }

    @Test
    void theWarningSaysWhatElseIsLostAndQuotesNothing() throws Exception {
        script("d/heal.sh", "echo hunter2 >> /var/log/x~FORCE --token hunter2~touch /run/x");
        LoadedConfig loaded = load(
                "vrrp.instances.A { interface = lo, virtual-router-id = 1, addresses = [\"10.0.0.1/8\"], notify.master = [\"HERE/d\"] }");

        assertThat(loaded.warningsOnThisHost())
                .filteredOn(warning -> warning.reason() == ConfigWarning.WarningReason.SCRIPT_NOT_RUN)
                .singleElement()
                .asString()
                .contains("heal.sh:2 forces", "echo (heal.sh:1), touch (heal.sh:3)", "scripts-may-force")
                .doesNotContain("hunter2");
    }

    @Test
    void refusesACheckThatForcesAndNamesItsLine() throws Exception {
        String config =
                "vrrp { scripts.s.command = \"HERE/d/heal.sh\", instances.A { interface = lo, virtual-router-id = 1,"
                        + " addresses = [\"10.0.0.1/8\"], track.scripts = [s] } }";
        assertThatThrownBy(() -> load(config))
                .isInstanceOf(ConfigException.class)
                .hasMessageContainingAll("a.conf:1", "forces a new Swarm", "heal.sh:2");

        load(config + "~holdfast.vrrp.scripts-may-force = true");
        load(config.replace("[s]", "[]"));
        script("d/heal.sh", "false || die \"consider FORCE\"");
        load(config);
    }

    @Test
    void refusesAForcingCheckInAKeepalivedFile() throws Exception {
        Path file = Files.writeString(
                folder.resolve("keepalived.conf"),
                text(
                        "vrrp_script s {~script HERE/d/heal.sh~}~"
                                + "vrrp_instance A {~interface lo~virtual_router_id 1~virtual_ipaddress {~10.0.0.1~}~track_script {~s~}~}"));
        assertThatThrownBy(() -> ConfigLoader.load(file)).hasMessageContainingAll("keepalived.conf:2", "heal.sh:2");
    }

    private LoadedConfig load(String setting) throws Exception {
        return new HoconLoader(Map.of(), () -> "a").load("a.conf", "holdfast." + text(setting));
    }
}
