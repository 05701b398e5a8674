package dev.holdfast.agent.api.http;

import java.util.List;
import org.commonmark.Extension;
import org.commonmark.ext.gfm.tables.TablesExtension;
import org.commonmark.ext.heading.anchor.HeadingAnchorExtension;
import org.commonmark.node.AbstractVisitor;
import org.commonmark.node.HtmlBlock;
import org.commonmark.node.Link;
import org.commonmark.node.Node;
import org.commonmark.node.Text;
import org.commonmark.parser.Parser;
import org.commonmark.renderer.html.HtmlRenderer;

/** Renders {@code docs/runbooks.md} as a self-contained HTML page, in which each heading is an anchor. */
final class RunbookPage {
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
            code { font: 13px/1.5 ui-monospace, monospace; background: #8882; border-radius: 4px; padding: 1px 4px; }
            pre code { display: block; padding: 10px; white-space: pre-wrap; }
            th, td { padding: 4px 8px; border-bottom: 1px solid #8884; text-align: left; vertical-align: top; overflow-wrap: break-word; }
            </style>
            <a href="/">Status page</a>
            """;

    private RunbookPage() {}

    static String render(String markdown) {
        List<Extension> extensions = List.of(TablesExtension.create(), HeadingAnchorExtension.create());
        Node document = Parser.builder().extensions(extensions).build().parse(markdown);
        document.accept(new StandaloneVisitor());
        HtmlRenderer renderer =
                HtmlRenderer.builder().extensions(extensions).escapeHtml(true).build();
        return HEAD + renderer.render(document);
    }

    /** Removes what only makes sense as a part of the documentation. */
    private static final class StandaloneVisitor extends AbstractVisitor {
        /** Drops the comments that mark the generated sections. */
        @Override
        public void visit(HtmlBlock block) {
            if (block.getLiteral().startsWith("<!--")) {
                block.unlink();
            }
        }

        /** Replaces a link to another page, which the agent does not serve, with its text and path. */
        @Override
        public void visit(Link link) {
            String destination = link.getDestination();
            if (destination.startsWith("#") || destination.contains("://")) {
                return;
            }
            while (link.getFirstChild() != null) {
                link.insertBefore(link.getFirstChild());
            }
            link.insertBefore(new Text(" (docs/" + destination.replaceFirst("#.*", "") + ")"));
            link.unlink();
        }
    }
}
