package dev.holdfast.agent.api.http;

/**
 * Converts {@code docs/runbooks.md} to HTML. It supports only the Markdown that this file uses: headings, fenced code,
 * tables, and paragraphs and list items of one line each.
 */
final class RunbookHtml {
    private static final String HEAD = """
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <meta name="color-scheme" content="light dark">
            <title>Holdfast runbooks</title>
            <style>
            body { max-width: 800px; margin: 0 auto; padding: 16px; font: 15px/1.55 system-ui, sans-serif; overflow-wrap: anywhere; }
            h2 { margin-top: 40px; padding-top: 16px; border-top: 1px solid #8884; }
            code, pre { font: 13px/1.5 ui-monospace, monospace; background: #8882; border-radius: 4px; padding: 1px 4px; }
            pre { padding: 10px; white-space: pre-wrap; }
            .item { margin: 6px 0 6px 32px; text-indent: -14px; }
            td { padding: 4px 8px; border-bottom: 1px solid #8884; vertical-align: top; overflow-wrap: break-word; }
            tr:first-child { font-weight: 600; }
            </style>
            <a href="/">Status page</a>
            """;

    private RunbookHtml() {}

    static String render(String markdown) {
        StringBuilder html = new StringBuilder(HEAD);
        String escaped = markdown.replace("&", "&amp;").replace("<", "&lt;").replace("\"", "&quot;");
        boolean inCode = false;
        for (String line : escaped.lines().toList()) {
            if (line.strip().startsWith("```")) {
                html.append(inCode ? "</pre>\n" : "<pre>");
                inCode = !inCode;
            } else if (inCode) {
                html.append(line).append('\n');
            } else if (!line.isBlank()) {
                html.append(renderBlock(line.strip())).append('\n');
            }
        }
        // Each row was written as a table of its own.
        return html.toString().replaceAll("</table>\n+<table>", "");
    }

    private static String renderBlock(String line) {
        if (line.matches("[-| :]+")) {
            return "";
        }
        if (line.startsWith("# ")) {
            return "<h1>" + line.substring(2) + "</h1>";
        }
        if (line.startsWith("## ")) {
            return "<h2 id=\"%1$s\">%1$s</h2>".formatted(line.substring(3));
        }
        // The agent does not serve the rest of the documentation, so a link to it becomes the name of its file.
        String text = line.replaceAll("`([^`]+)`", "<code>$1</code>")
                .replaceAll("\\*\\*(.+?)\\*\\*", "<b>$1</b>")
                .replaceAll("\\[([^\\[\\]]+)]\\(((?:#|https://)[^)]+)\\)", "<a href=\"$2\">$1</a>")
                .replaceAll("\\[([^\\[\\]]+)]\\(([^)#]+\\.md)[^)]*\\)", "$1 (docs/$2)");
        if (line.startsWith("|")) {
            String cells = text.substring(1, text.length() - 1).replace(" | ", "<td>");
            return "<table><tr><td>" + cells + "</tr></table>";
        }
        return line.matches("(-|\\d+\\.) .*")
                ? "<p class=\"item\">" + text.replaceFirst("^-", "&bull;") + "</p>"
                : "<p>" + text + "</p>";
    }
}
