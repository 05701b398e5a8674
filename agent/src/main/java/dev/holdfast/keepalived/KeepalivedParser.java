package dev.holdfast.keepalived;

import dev.holdfast.config.keywords.Keywords;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.Position;
import dev.holdfast.keepalived.Preprocessor.Line;
import dev.holdfast.keepalived.Statement.Word;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses the lines from {@link Preprocessor} into a tree of {@link Statement}s. Each line is one statement, and may
 * open a block with a brace on the same line or the next. Missing and extra braces are handled as in keepalived, for
 * which this class asks {@link Keywords} whether a keyword opens a block.
 */
final class KeepalivedParser {
    private static final int MAX_DEPTH = 32;
    private static final String NO_KEYWORD = "";
    private static final char NO_QUOTE = '\0';

    private static final String ESCAPE_LETTERS = "abEfnrtv";
    private static final String ESCAPE_MEANINGS = "\u0007\b\u001b\f\n\r\t\u000b";

    private final Diagnostics diagnostics;
    private final Node root = new Node(new Position("", 0), NO_KEYWORD, List.of());
    private final Deque<Node> openNodes = new ArrayDeque<>();

    /** A mutable statement, whose block is still being parsed or may follow on the next line. */
    private static final class Node {
        final Position at;
        final String keyword;
        final List<Word> arguments;

        @Nullable
        List<Node> block;

        Node(Position at, String keyword, List<Word> arguments) {
            this.at = at;
            this.keyword = keyword;
            this.arguments = arguments;
        }

        List<Node> openBlock() {
            if (block == null) {
                block = new ArrayList<>();
            }
            return block;
        }

        Statement toStatement() {
            return new Statement(
                    at,
                    keyword,
                    arguments,
                    block == null ? null : block.stream().map(Node::toStatement).toList());
        }
    }

    private KeepalivedParser(Diagnostics diagnostics) {
        this.diagnostics = diagnostics;
    }

    /** Returns the top-level statements and reports syntax errors. */
    static List<Statement> parse(List<Line> lines, Diagnostics diagnostics) {
        KeepalivedParser parser = new KeepalivedParser(diagnostics);
        parser.read(lines);
        return parser.root.openBlock().stream().map(Node::toStatement).toList();
    }

    private void read(List<Line> lines) {
        openNodes.push(root);
        for (Line line : lines) {
            parseLine(line.at(), line.text());
            if (openNodes.size() > MAX_DEPTH) {
                fault(line.at(), "at most " + MAX_DEPTH + " levels of nested blocks");
                return;
            }
        }
        openNodes.descendingIterator().forEachRemaining(node -> {
            if (node != root) {
                warn(node.at, node.keyword, "has no closing }, so it extends to the end of the file, as in keepalived");
            }
        });
    }

    private void parseLine(Position at, String line) {
        if (!line.stripLeading().startsWith("{")) {
            openWithoutBrace();
        }
        List<Word> words = new ArrayList<>();
        StringBuilder word = new StringBuilder();
        boolean inWord = false;
        boolean quoted = false;
        char quote = NO_QUOTE;
        for (int i = 0; i < line.length(); i++) {
            char c = line.charAt(i);
            // Commands are quoted and escaped as in a shell. All other values only support double quotes.
            boolean inCommand =
                    !words.isEmpty() && Keywords.takesCommand(words.getFirst().text());
            if (c == '\\' && i + 1 < line.length() && inCommand) {
                inWord = true;
                i = decodeEscape(line, i, word) - 1;
            } else if (quote != NO_QUOTE && c != quote) {
                word.append(c);
            } else if (quote != NO_QUOTE) {
                quote = NO_QUOTE;
                if (!inCommand) {
                    addWord(words, word, true, true);
                    inWord = false;
                    quoted = false;
                }
            } else if (c == '"' || (inCommand && c == '\'')) {
                if (!inCommand) {
                    // A password such as ab"cd" is read as two words, and only the first is used.
                    addWord(words, word, inWord, quoted);
                }
                quote = c;
                quoted = true;
                inWord = true;
            } else if (isBrace(c, word) || Character.isWhitespace(c)) {
                addWord(words, word, inWord, quoted);
                inWord = false;
                quoted = false;
                if (c == '{') {
                    openBlock(at, words);
                } else if (c == '}') {
                    addStatement(at, words);
                    openWithoutBrace();
                    closeBlock(at);
                }
            } else {
                inWord = true;
                word.append(c);
            }
        }
        if (quote == NO_QUOTE) {
            addWord(words, word, inWord, quoted);
        } else {
            String keyword = words.stream().map(Word::text).findFirst().orElse("");
            boolean isCommand = Keywords.takesCommand(keyword);
            warn(
                    at,
                    Keywords.isKnown(keyword) ? keyword : "",
                    (isCommand ? "is ignored" : "the text after the last quote is ignored")
                            + ", as in keepalived: the quote is not closed");
            if (isCommand) {
                return;
            }
        }
        addStatement(at, words);
    }

    /** Returns whether the character opens or closes a block. The braces of an undefined {@code ${NAME}} do not. */
    private static boolean isBrace(char c, StringBuilder word) {
        return (c == '{' || c == '}') && !(word.length() > 0 && word.charAt(0) == '$');
    }

    private static void addWord(List<Word> words, StringBuilder word, boolean inWord, boolean quoted) {
        if (inWord) {
            words.add(new Word(word.toString(), quoted));
            word.setLength(0);
        }
    }

    private void addStatement(Position at, List<Word> words) {
        if (!words.isEmpty()) {
            add(at, words);
        }
    }

    private Node add(Position at, List<Word> words) {
        Node node = new Node(at, words.getFirst().text(), List.copyOf(words.subList(1, words.size())));
        Node outer = openNodes.getFirst();
        if (outer != root && node.keyword.equals("vrrp_instance")) {
            // keepalived would merge the two instances or lose both.
            fault(
                    outer.at,
                    "a } for every {; the block that begins here is not closed before the vrrp_instance on line "
                            + at.line());
        }
        currentBlock().add(node);
        words.clear();
        return node;
    }

    /** Opens the block of a keyword whose opening brace is missing. */
    private void openWithoutBrace() {
        List<Node> siblings = currentBlock();
        if (siblings.isEmpty() || siblings.getLast().block != null) {
            return;
        }
        Node last = siblings.getLast();
        if (Keywords.opensBlock(openNodes.getFirst().keyword, last.keyword)) {
            warn(last.at, last.keyword, "has no {, and what follows is read as if it had one, as in keepalived");
            last.openBlock();
            openNodes.push(last);
        }
    }

    private void openBlock(Position at, List<Word> words) {
        Node owner;
        if (!words.isEmpty()) {
            owner = add(at, words);
        } else {
            List<Node> siblings = currentBlock();
            if (siblings.isEmpty() || siblings.getLast().block != null) {
                warn(at, "{", "does not follow a keyword and is ignored, as in keepalived");
                return;
            }
            owner = siblings.getLast();
        }
        Node outer = openNodes.getFirst();
        if (Keywords.blockOf(outer.keyword)
                .filter(block -> Keywords.find(block, owner.keyword).isEmpty())
                .isPresent()) {
            warn(
                    owner.at,
                    outer.keyword + ": " + owner.keyword,
                    "is not valid in this block, so its } ends " + outer.keyword
                            + " and what follows it is ignored, as in keepalived");
            return;
        }
        // global_defs is an exception, because a stray { there makes keepalived skip the blocks that follow.
        if (Keywords.blockOf(outer.keyword).isPresent()
                && !outer.keyword.equals("global_defs")
                && !Keywords.opensBlock(outer.keyword, owner.keyword)) {
            warn(owner.at, outer.keyword + ": " + owner.keyword, "takes no block; the { is ignored, as in keepalived");
            return;
        }
        owner.openBlock();
        openNodes.push(owner);
    }

    private void closeBlock(Position at) {
        if (openNodes.peek() == root) {
            warn(at, "}", "has no matching { and is ignored, as in keepalived");
        } else {
            openNodes.pop();
        }
    }

    private List<Node> currentBlock() {
        return openNodes.getFirst().openBlock();
    }

    private void warn(Position at, String label, String text) {
        diagnostics.warnQuirk(new Source(at, label), text);
    }

    /** Reports a syntax error without quoting the line, because it may contain a password. */
    private void fault(Position at, String accepted) {
        diagnostics.fault(FaultReason.SYNTAX, at, "", "", accepted);
    }

    /**
     * Decodes one escape sequence in a command.
     *
     * @param text the line
     * @param backslash the index of the backslash, which is not the last character
     * @param into receives the decoded character
     * @return the index after the escape
     */
    private static int decodeEscape(String text, int backslash, StringBuilder into) {
        int at = backslash + 1;
        char c = text.charAt(at);
        int hex = endOfDigits(text, at + 1, 2, 16);
        int octal = endOfDigits(text, at, 3, 8);
        if (c == 'x' && hex > at + 1) {
            into.append((char) Integer.parseInt(text, at + 1, hex, 16));
            return hex;
        }
        if (c == 'c' && at + 1 < text.length()) {
            into.append((char) (text.charAt(at + 1) & 0x1F));
            return at + 2;
        }
        if (octal > at) {
            into.append((char) (Integer.parseInt(text, at, octal, 8) & 0xFF));
            return octal;
        }
        int letter = ESCAPE_LETTERS.indexOf(c);
        into.append(letter < 0 ? c : ESCAPE_MEANINGS.charAt(letter));
        return at + 1;
    }

    /**
     * Returns the index after the ASCII digits that start at {@code from}, of which at most {@code maxDigits} count.
     */
    private static int endOfDigits(String text, int from, int maxDigits, int radix) {
        int end = from;
        while (end < text.length()
                && end < from + maxDigits
                && text.charAt(end) < 128
                && Character.digit(text.charAt(end), radix) >= 0) {
            end++;
        }
        return end;
    }
}
