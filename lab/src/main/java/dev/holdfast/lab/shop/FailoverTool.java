package dev.holdfast.lab.shop;

/** What keeps the shop's virtual address. */
public enum FailoverTool {
    /** As {@code init} and {@code join} set it up. */
    HOLDFAST,
    /** keepalived alone, which never heals. */
    KEEPALIVED,
    /** keepalived with a notify script that forces a new cluster. */
    SCRIPT
}
