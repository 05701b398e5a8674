package dev.holdfast.keepalived;

import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.report.Position;
import dev.holdfast.config.text.ShellWords;
import dev.holdfast.keepalived.HoconWriter.Item;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Converts the command line of a script or hook to a HOCON list of words. A command that uses shell syntax, such as a
 * pipe or a redirection, is wrapped in {@code sh -c}.
 */
final class ShellCommandConverter {
    /** Matches pipes, lists, redirections, substitutions and globs, but not the ? and the ampersand of a URL. */
    private static final Pattern SHELL_SYNTAX = Pattern.compile("[|;<>`*]|\\$\\(|&&|&(\\s|$)|\\s/\\S*[?\\[]");

    /**
     * Matches syntax that needs bash. With Debian's /bin/sh, a check that redirects both outputs with bash's shorthand
     * would run in the background and always pass.
     */
    private static final Pattern BASH_SYNTAX = Pattern.compile("&>|/dev/(tcp|udp)/|\\[\\[ ");

    private static final Pattern QUOTED = Pattern.compile("'[^']*'|\"[^\"]*\"|\\\\.");

    /** Matches a URL whose semicolon does not separate commands, as in HAProxy's {@code /stats;csv}. */
    private static final Pattern URL_PARAMETER =
            Pattern.compile("(://[^\\s;]{1,500});(?=(csv|json|up|norefresh)\\b)[\\w;]+");

    private ShellCommandConverter() {}

    static Optional<Item> convert(String line, Position at, String label, Diagnostics diagnostics) {
        List<String> words;
        try {
            words = ShellWords.split(line);
        } catch (IllegalArgumentException e) {
            diagnostics.fault(FaultReason.MALFORMED, at, label, "", "a command line; " + e.getMessage());
            return Optional.empty();
        }
        if (words.isEmpty()) {
            diagnostics.fault(FaultReason.MISSING, at, label, "", "a command");
            return Optional.empty();
        }
        String unquoted =
                URL_PARAMETER.matcher(QUOTED.matcher(line).replaceAll("_")).replaceAll("$1_");
        List<String> argv = new ArrayList<>();
        if (SHELL_SYNTAX.matcher(unquoted).find()) {
            String shell = BASH_SYNTAX.matcher(unquoted).find() ? "/bin/bash" : "/bin/sh";
            diagnostics.warn(
                    WarningReason.SHELL_SCRIPT,
                    at,
                    label,
                    "the command uses shell operators, so it is run with " + shell
                            + " -c; keepalived 2 passes them as arguments instead, so test the command");
            argv.addAll(List.of(shell, "-c", line));
        } else {
            if (words.getFirst().indexOf('/') < 0) {
                // keepalived searches PATH for a bare name. Holdfast requires an absolute path, so env does the search.
                argv.add("/usr/bin/env");
            }
            argv.addAll(words);
        }
        String rendered = argv.stream().map(HoconWriter::quote).collect(Collectors.joining(", ", "[", "]"));
        return Optional.of(new Item(rendered, new Source(at, label)));
    }
}
