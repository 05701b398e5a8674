package dev.holdfast.agent.config;

import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import java.net.URI;
import java.util.Optional;

/** Where messages for people go. */
public record AlertsConfig(Optional<Webhook> webhook, Optional<Program> program) {
    /** No messages. */
    public static final AlertsConfig OFF = new AlertsConfig(Optional.empty(), Optional.empty());

    /** {@return whether this host can send messages} */
    public boolean isOn() {
        return webhook.isPresent() || program.isPresent();
    }

    /** One way to send. It holds a secret, so its text is only the name of its key. */
    public sealed interface Receiver {}

    /** Gets a POST for each message. */
    public record Webhook(URI url, Format format) implements Receiver {
        @Override
        public String toString() {
            return "alerts.url";
        }
    }

    /** Runs for each message. */
    public record Program(Command command, ScriptWritePolicy writers) implements Receiver {
        @Override
        public String toString() {
            return "alerts.command";
        }
    }

    /** The body of a POST. */
    public enum Format {
        JSON,
        NTFY,
        SLACK
    }
}
