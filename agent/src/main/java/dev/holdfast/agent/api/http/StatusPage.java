package dev.holdfast.agent.api.http;

import dev.holdfast.agent.api.http.HttpApi.Pages;
import dev.holdfast.agent.runtime.text.HostCommands;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;

/**
 * The HTML status page and its Content Security Policy. The policy allows only the page's own style and script,
 * identified by hash, and only connections to this agent. As a result, HTML that is injected through a host or service
 * name cannot run code.
 *
 * @param contentSecurityPolicy the header's value
 * @param response the encoded page, shared by all clients
 */
record StatusPage(String contentSecurityPolicy, PageCache.Response response) {
    private static final StatusPage PAGE = of(HostCommands.adapt(read("status.html")));

    /** Renders the runbooks on first use, because most agents are never asked for them. */
    private static final class LazyRunbooks {
        private static final StatusPage RUNBOOKS = of(RunbookPage.render(read("runbooks.md")));
    }

    static StatusPage get() {
        return PAGE;
    }

    /** Returns the runbooks that the status page links to. */
    static StatusPage runbooks() {
        return LazyRunbooks.RUNBOOKS;
    }

    private static StatusPage of(String html) {
        return new StatusPage(
                "default-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; connect-src 'self'; "
                        + "style-src " + hash(html, "style")
                        + (html.contains("<script>") ? "; script-src " + hash(html, "script") : ""),
                new PageCache.Response(new Pages.Page(200, "text/html; charset=utf-8", html)));
    }

    private static String read(String resource) {
        try (InputStream in = StatusPage.class.getResourceAsStream(resource)) {
            if (in == null) {
                throw new IllegalStateException(resource + " is missing from this build");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the policy's hash expression for the content of the page's first element with the given name. */
    private static String hash(String html, String element) {
        String openingTag = "<" + element + ">";
        int start = html.indexOf(openingTag) + openingTag.length();
        String content = html.substring(start, html.indexOf("</" + element + ">", start));
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(content.getBytes(StandardCharsets.UTF_8));
            return "'sha256-" + Base64.getEncoder().encodeToString(hash) + "'";
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }
}
