package dev.holdfast.agent.runtime.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.ConnectException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that error messages are the same on all JDK updates. */
class ErrorTextTest {
    @ParameterizedTest
    @CsvSource({
        "Connection refused, Connection refused",
        "Connection refused (connect failed), Connection refused",
        "Connection refused (getsockopt failed), Connection refused",
        "No answer (after 2 s), No answer (after 2 s)",
        ", ConnectException"
    })
    void stripsSystemCallSuffixAndFallsBackToClassName(String message, String expected) {
        assertThat(ErrorText.of(new ConnectException(message))).isEqualTo(expected);
    }
}
