/** keepalived's keywords and their Holdfast equivalents, for the importer and for hints about unknown keys. */
@NullMarked
package dev.holdfast.config.keywords;

import org.jspecify.annotations.NullMarked;
