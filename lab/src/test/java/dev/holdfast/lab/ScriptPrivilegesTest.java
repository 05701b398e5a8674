package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs typical check scripts and hooks under Holdfast's systemd unit and under keepalived's, on two identical Debian
 * hosts, and requires the same results.
 */
@EndToEnd
@Tag("soak")
class ScriptPrivilegesTest {
    private static final Duration SOON = Polling.LIMIT;

    /**
     * Commands that show what a script inherits. Each of these tables has one shell command per line, all of which
     * succeed under keepalived.
     */
    private static final String INHERITED = """
            id -un; id -gn
            stat -c %a $(touch /tmp/new$$ && echo /tmp/new$$)
            pwd
            echo "$PATH" | cut -d : -f 1-3
            echo "$USER $LOGNAME $HOME $SHELL $LANG"
            echo "${FROM_DROP_IN:?}"
            echo "${FROM_DEFAULTS:?}"
            test -z "$WATCHDOG_USEC$STATE_DIRECTORY$RUNTIME_DIRECTORY"
            ulimit -Sn; ulimit -Hn
            grep -v 'open files' /proc/self/limits
            cat /proc/self/oom_score_adj
            nice; ionice; ps -o cls= -p $$
            grep -E '^(SigBlk|Cap|NoNewPrivs|Seccomp:|Cpus_allowed:)' /proc/self/status
            yes | head -n 1
            readlink /proc/self/fd/0
            """;

    private static final String CHECKS = """
            pgrep nginx >/dev/null
            pidof nginx >/dev/null
            killall -0 nginx
            killall -0 /usr/sbin/nginx
            killall -0 /usr/local/bin/database
            kill -0 $(cat /run/nginx.pid)
            ss -lntp | grep -q nginx
            lsof -t -i :80 >/dev/null 2>&1
            fuser -s 80/tcp 2>/dev/null
            readlink /proc/$(pgrep database)/exe
            nginx -t
            systemctl is-active nginx
            curl -sfo /dev/null http://localhost/
            ip -o link show lo
            cat /tmp/healthy /var/tmp/healthy /dev/shm/healthy
            cat /home/db/data/role
            test -w /etc
            su db -c 'id -un'
            runuser -u db -- id -un
            sudo -u db id -un
            nsenter --target 1 --net true
            test $(readlink /proc/self/ns/mnt) = $(readlink /proc/1/ns/mnt)
            """;

    private static final String USER_CHECKS = """
            pgrep nginx >/dev/null
            cat /tmp/healthy
            sudo -n nginx -t
            """;

    private static final String HOOK = """
            echo MASTER > /tmp/web.state
            echo MASTER > /run/web.state
            echo MASTER > /root/web.state
            cp /tmp/healthy /etc/web-active.conf
            mkdir /var/lib/web && chown db /var/lib/web
            mount -t tmpfs web /srv
            touch /home/db/data/promote
            sysctl -w net.ipv4.ip_nonlocal_bind=1
            ip netns add web
            nginx -c /etc/nginx/second.conf
            systemd-run --quiet --unit started sleep 900
            worker >/dev/null 2>&1 &
            """;

    /** Commands that check the hook's effects from outside the unit. */
    private static final String EFFECTS = """
            stat -c '%n %a %U' /tmp/web.state /run/web.state /root/web.state /etc/web-active.conf
            stat -c %U /var/lib/web
            stat -c '%a %U' /home/db/data/promote
            findmnt -no SOURCE /srv
            ip netns exec web true
            curl -sf http://localhost:81/
            pgrep -cx worker
            """;

    private static final String AFTER_STOP = """
            cat /var/log/worker-ended
            ! curl -sf http://localhost:81/
            systemctl is-active started
            findmnt -no SOURCE /srv
            """;

    /** Prepares a host. The user keepalived_script is not in /etc/passwd and is only known to NSS, as with LDAP. */
    private static final String PREPARE = """
            mkdir -m 777 /var/log/results
            echo "127.0.0.1 localhost $(hostname)" > /etc/hosts
            mkdir -p /etc/userdb
            echo '{"userName":"keepalived_script","uid":4711,"gid":100}' > /etc/userdb/keepalived_script.user
            ln -s keepalived_script.user /etc/userdb/4711.user
            useradd --create-home db
            install -d -o db -m 700 /home/db/data
            echo 'db ALL=NOPASSWD: /usr/sbin/nginx' > /etc/sudoers.d/db
            echo yes | tee /tmp/healthy /var/tmp/healthy /dev/shm/healthy /home/db/data/role
            echo FROM_DEFAULTS=yes >> /etc/default/keepalived
            echo 'pid /run/second.pid; events {} http { server { listen 81; return 200 second; } }' > /etc/nginx/second.conf
            cp /usr/bin/sleep /usr/local/bin/database
            chmod 755 /usr/local/bin/*
            systemd-run --uid db database 900
            systemctl start nginx
            systemctl daemon-reload
            """;

    private static final String RUN_TABLE = """
            #!/bin/sh
            results=/var/log/results/$1
            [ ! -e $results ] || exit 0
            while read -r line <&3; do
              sh -c "$line" >$results.said 2>&1 3<&-
              echo "$? $1: $line =>" $(cat $results.said)
            done 3</etc/tables/$1 >$results.new
            mv $results.new $results
            echo "a remark of $1" >&2
            """;

    private static final String CONF = """
            vrrp_script root {
              script "/usr/local/bin/table checks"
              user root
              interval 60
            }
            vrrp_script user {
              script "/usr/local/bin/table user"
              user db www-data
              interval 60
            }
            vrrp_script default {
              script "/usr/local/bin/table default"
              interval 60
            }
            vrrp_instance WEB {
              interface eth0
              virtual_router_id 51
              virtual_ipaddress {
                %s/24
              }
              track_script {
                root
                user
                default
              }
              notify_master "/usr/local/bin/table hook" root
              notify_stop "/usr/bin/touch /var/log/stop-hook" root
            }
            """.formatted(Router.VIP);

    @Test
    void checksAndHooksHaveSamePrivilegesAsUnderKeepalived(Lab lab, @TempDir Path directory) throws IOException {
        List<String> theirs = results(boot(lab, "a", "keepalived"), "keepalived");

        Debian debian = boot(lab, "b", "holdfast");
        DebianPackageTest.install(debian, DebianPackageTest.build("1.0.0", directory));
        debian.write("/etc/holdfast/holdfast.conf", CONF);
        List<String> ours = results(debian, "holdfast");

        assertThat(theirs).allMatch(row -> row.startsWith("0 "));
        assertThat(ours).containsExactlyElementsOf(theirs);
        assertThat(debian.run("journalctl", "--unit", "holdfast").out()).contains("a remark of hook");
        // This is not compared, because systemd may kill keepalived's stop hook before it has run.
        debian.run("test", "-e", "/var/log/stop-hook").orThrow();
        assertThat(debian.property("holdfast", "Result")).isEqualTo("success");
        assertThat(debian.run("stat", "-c", "%a", "/var/lib/holdfast").out()).isEqualTo("700\n");
    }

    private static Debian boot(Lab lab, String host, String unit) {
        Debian debian = Debian.boot(
                lab.host(host),
                lab,
                DebianRoot.of("trixie", "keepalived", "nginx", "psmisc", "procps", "lsof", "sudo", "libnss-systemd"));
        debian.write("/etc/tables/checks", INHERITED + CHECKS);
        debian.write("/etc/tables/user", INHERITED + USER_CHECKS);
        debian.write("/etc/tables/default", "id\n");
        debian.write("/etc/tables/hook", INHERITED + HOOK);
        debian.write("/etc/tables/effects", EFFECTS);
        debian.write("/etc/tables/reloaded", EFFECTS);
        debian.write("/etc/tables/stopped", AFTER_STOP);
        debian.write("/usr/local/bin/table", RUN_TABLE);
        debian.write("/usr/local/bin/worker", """
                #!/bin/sh
                trap 'echo cleanly > /var/log/worker-ended; exit' TERM
                sleep 900 & wait
                """);
        debian.write("/etc/keepalived/keepalived.conf", CONF);
        debian.write(
                "/etc/systemd/system/" + unit + ".service.d/own.conf",
                "[Service]\nEnvironment=FROM_DROP_IN=yes PATH=/opt/bin:/usr/local/bin:/usr/sbin:/usr/bin\n");
        debian.run("sh", "-ec", PREPARE).orThrow();
        return debian;
    }

    private static List<String> results(Debian debian, String unit) {
        List<String> rows = new ArrayList<>();
        debian.run("systemctl", "start", unit).orThrow();
        for (String table : List.of("checks", "user", "default", "hook")) {
            rows.addAll(awaitTable(debian, table));
        }
        rows.addAll(runTable(debian, "effects"));
        debian.run("systemctl", "reload", unit).orThrow();
        rows.addAll(runTable(debian, "reloaded"));
        debian.run("systemctl", "stop", unit).orThrow();
        rows.addAll(runTable(debian, "stopped"));
        return rows;
    }

    private static List<String> runTable(Debian debian, String table) {
        debian.run("table", table).orThrow();
        return awaitTable(debian, table);
    }

    private static List<String> awaitTable(Debian debian, String table) {
        String file = "/var/log/results/" + table;
        waitFor("the results of " + table, SOON)
                .until(() -> debian.run("test", "-e", file).ok());
        return debian.run("cat", file).out().lines().toList();
    }
}
