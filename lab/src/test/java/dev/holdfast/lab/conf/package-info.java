/**
 * Differential tests that compare how keepalived and Holdfast read the same keepalived.conf. Start with
 * {@code KeepalivedConfTest}, which passes typical and generated files to {@code Comparison}.
 */
@NullMarked
package dev.holdfast.lab.conf;

import org.jspecify.annotations.NullMarked;
