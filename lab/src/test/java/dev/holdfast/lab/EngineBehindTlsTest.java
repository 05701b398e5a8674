package dev.holdfast.lab;

import dev.holdfast.lab.Router.Mode;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The built agent, whose libraries are trimmed, reads each kind of key that OpenSSL writes and shows its certificate to the engine. */
@EndToEnd
class EngineBehindTlsTest {

    @ParameterizedTest
    @ValueSource(strings = {"genrsa", "genrsa -traditional", "ecparam -name prime256v1 -genkey"})
    void theEngineGetsARequest(String makeKey, Lab lab) {
        Host host = lab.host("a");
        String inFolder = "cd " + host.folder() + "; ";
        host.exec(
                "sh",
                "-ec",
                inFolder + "openssl " + makeKey + " >key.pem;"
                        + " openssl req -x509 -key key.pem -subj /CN=engine -addext subjectAltName=IP:127.0.0.1 | tee ca.pem >cert.pem; mkfifo input");
        LabProcess engine = host.start(
                "engine",
                "sh",
                "-c",
                inFolder
                        + "exec openssl s_server -port 2376 -key key.pem -cert cert.pem -CAfile ca.pem -Verify 1 -verify_return_error <>input");
        engine.awaitLine("ACCEPT", Duration.ofSeconds(30));

        AgentProcess.start(
                host,
                Router.of(Mode.V3_FAST, 200).holdfast(host) + "holdfast.swarm.enabled = true",
                new AgentProcess.Surroundings(
                        List.of(),
                        List.of(
                                "DOCKER_HOST=tcp://127.0.0.1:2376",
                                "DOCKER_TLS_VERIFY=1",
                                "DOCKER_CERT_PATH=" + host.folder())));

        engine.awaitLine("GET /", Duration.ofSeconds(30));
    }
}
