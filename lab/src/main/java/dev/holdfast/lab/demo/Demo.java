package dev.holdfast.lab.demo;

import dev.holdfast.lab.Lab;
import dev.holdfast.lab.LabException;
import dev.holdfast.lab.Polling;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Implements {@code ./dev demo}. Exits with 0 if every step had the expected outcome, with 1 if one did not, and with 2
 * on a usage error.
 */
public final class Demo {
    private static final String PURPOSE = "demo";
    private static final String USAGE = """
            Usage: ./dev demo [--keep | --clean]
              --keep    Leave the test hosts running afterward, and show how to explore them
              --clean   Stop running demos and remove leftover test hosts
            """;

    private Demo() {}

    public static void main(String[] arguments) {
        System.exit(run(List.of(arguments)));
    }

    private static int run(List<String> arguments) {
        if (arguments.equals(List.of("--clean"))) {
            return clean();
        }
        if (!arguments.isEmpty() && !arguments.equals(List.of("--keep"))) {
            System.err.print(USAGE);
            return 2;
        }
        try (Lab lab = Lab.create(PURPOSE)) {
            Story story = play(lab);
            if (arguments.contains("--keep")) {
                story.printAccessInstructions();
                // Block until Ctrl-C or --clean. The lab's shutdown hook then removes everything.
                new CountDownLatch(1).await();
            }
            return 0;
        } catch (LabException | ConditionTimeoutException e) {
            System.err.println("demo: " + e.getMessage());
            return 1;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return 1;
        }
    }

    private static Story play(Lab lab) {
        try {
            Story story = new Story(lab, Timeline.onStandardOutput());
            story.play();
            return story;
        } catch (LabException | ConditionTimeoutException e) {
            throw new LabException(e.getMessage() + "\n" + saveLogs(lab), e);
        }
    }

    private static String saveLogs(Lab lab) {
        try {
            return "The hosts' logs are in "
                    + Files.writeString(Files.createTempFile("holdfast-demo-", ".txt"), lab.dump());
        } catch (IOException e) {
            return "The hosts' logs could not be saved: " + e.getMessage();
        }
    }

    private static int clean() {
        List<ProcessHandle> demos = Lab.findJvms(PURPOSE);
        boolean allGone = true;
        for (ProcessHandle demo : demos) {
            demo.destroy();
            try {
                demo.onExit().get(Polling.LIMIT.toSeconds(), TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return 1;
            } catch (java.util.concurrent.ExecutionException | java.util.concurrent.TimeoutException e) {
                System.err.println("demo: process " + demo.pid() + " did not exit");
                allGone = false;
            }
        }
        Lab.sweep();
        System.out.println(
                demos.isEmpty()
                        ? "No demo is running."
                        : "Removed " + demos.size() + " demo" + (demos.size() == 1 ? "." : "s."));
        return allGone ? 0 : 1;
    }
}
