/**
 * A small authenticated channel between programs that share a token: mutual TLS 1.3, one persistent connection to each
 * peer, requests and answers as UTF-8 text. It does not interpret them.
 */
@NullMarked
package dev.holdfast.peer;

import org.jspecify.annotations.NullMarked;
