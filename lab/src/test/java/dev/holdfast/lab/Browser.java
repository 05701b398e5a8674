package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.notNullValue;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * A headless Chromium. It is controlled with the DevTools protocol over two FIFOs, which avoids a connection across
 * network namespaces.
 */
final class Browser implements AutoCloseable {
    private static final ObjectMapper JSON = new ObjectMapper();

    private static final Duration LIMIT = Polling.LIMIT;

    private final OutputStream commands;
    private final InputStream answers;
    private final Map<Integer, JsonNode> answered = new HashMap<>();
    private final List<String> errors = new ArrayList<>();
    private final LabProcess process;
    private String session = "";
    private int lastId;

    private Browser(Path directory, Function<List<String>, LabProcess> starter) throws IOException {
        Path in = directory.resolve("devtools-in");
        Path out = directory.resolve("devtools-out");
        Command.run("mkfifo", in.toString(), out.toString()).orThrow();
        process = starter.apply(List.of("sh", "-c", """
            exec chromium --headless --no-sandbox --disable-gpu --disable-quic --no-first-run \
            --disable-background-networking --disable-component-update --disable-sync --disable-dev-shm-usage \
            --user-data-dir=%s/chromium --remote-debugging-pipe about:blank 3<%s 4>%s
            """.formatted(directory, in, out)));
        commands = new FileOutputStream(in.toFile());
        answers = new BufferedInputStream(new FileInputStream(out.toFile()));
        Thread.ofPlatform().daemon().name("lab-browser").start(this::read);
    }

    /** Starts a browser with a blank page on a lab host. */
    static Browser start(Host host) {
        return start(host.directory(), command -> host.start("chromium", command, List.of()));
    }

    /** Starts a browser with a blank page on this machine, without a lab. */
    static Browser start(Path directory) {
        return start(
                directory,
                command ->
                        LabProcess.start("chromium", command, directory, directory.resolve("chromium.log"), List.of()));
    }

    private static Browser start(Path directory, Function<List<String>, LabProcess> starter) {
        try {
            Browser browser = new Browser(directory, starter);
            String target = browser.call("Target.createTarget", Map.of("url", "about:blank"))
                    .path("targetId")
                    .asText();
            browser.session = browser.call("Target.attachToTarget", Map.of("targetId", target, "flatten", true))
                    .path("sessionId")
                    .asText();
            browser.call("Page.enable", Map.of());
            browser.call("Runtime.enable", Map.of());
            browser.call("Log.enable", Map.of());
            return browser;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Navigates to a URL. */
    void open(String url) {
        call("Page.navigate", Map.of("url", url));
    }

    /**
     * Emulates a viewport and a color scheme.
     *
     * @param width the width in CSS pixels; a value below 500 emulates a phone
     * @param scheme {@code dark} or {@code light}
     */
    void emulate(int width, String scheme) {
        call(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", 844, "deviceScaleFactor", 1, "mobile", width < 500));
        call(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
    }

    /** Evaluates a JavaScript expression on the page, and returns the result as a string. */
    String evaluate(String expression) {
        return call("Runtime.evaluate", Map.of("expression", "String(" + expression + ")"))
                .at("/result/value")
                .asText();
    }

    /** Returns the visible text of an element. */
    String text(String selector) {
        return evaluate("document.querySelector(\"" + selector + "\")?.innerText ?? \"\"");
    }

    /** Saves a screenshot of the whole page. */
    void screenshot(Path file) {
        JsonNode screenshot = call("Page.captureScreenshot", Map.of("format", "png", "captureBeyondViewport", true));
        try {
            Files.createDirectories(file.getParent());
            Files.write(file, Base64.getDecoder().decode(screenshot.path("data").asText()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the page's uncaught exceptions and security violations. */
    List<String> errors() {
        synchronized (answered) {
            return List.copyOf(errors);
        }
    }

    private JsonNode call(String method, Map<String, Object> parameters) {
        int id = ++lastId;
        ObjectNode command = JSON.createObjectNode().put("id", id).put("method", method);
        command.set("params", JSON.valueToTree(parameters));
        if (!session.isEmpty()) {
            command.put("sessionId", session);
        }
        try {
            commands.write((command + "\0").getBytes(StandardCharsets.UTF_8));
            commands.flush();
        } catch (IOException e) {
            throw new LabException("the browser is gone: " + process.log(), e);
        }
        JsonNode answer = waitFor("the browser to answer " + method, LIMIT)
                .until(
                        () -> {
                            synchronized (answered) {
                                return answered.remove(id);
                            }
                        },
                        notNullValue());
        if (answer.has("error")) {
            throw new LabException("the browser rejected " + method + ": " + answer);
        }
        return answer.path("result");
    }

    private void read() {
        ByteArrayOutputStream message = new ByteArrayOutputStream();
        try {
            for (int next = answers.read(); next >= 0; next = answers.read()) {
                if (next == 0) {
                    dispatch(message.toString(StandardCharsets.UTF_8));
                    message.reset();
                } else {
                    message.write(next);
                }
            }
        } catch (IOException e) {
            // The browser has exited. Any pending call reports this when it times out.
        }
    }

    private void dispatch(String text) throws JsonProcessingException {
        JsonNode message = JSON.readTree(text);
        String method = message.path("method").asText();
        synchronized (answered) {
            if (message.has("id")) {
                answered.put(message.path("id").asInt(), message);
            } else if (method.equals("Runtime.exceptionThrown")) {
                errors.add(message.path("params").toString());
            } else if (method.equals("Log.entryAdded")
                    && message.at("/params/entry/source").asText().equals("security")) {
                errors.add(message.at("/params/entry/text").asText());
            }
        }
    }

    @Override
    public void close() throws IOException {
        process.close();
        commands.close();
        answers.close();
    }
}
