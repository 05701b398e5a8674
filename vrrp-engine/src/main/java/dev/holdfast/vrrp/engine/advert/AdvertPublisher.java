package dev.holdfast.vrrp.engine.advert;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.engine.raw.SendBatch;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.fsm.VirtualRouter;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.function.Consumer;

/** Decides what one instance sends, and through which socket: adverts, challenges and their answers. Use it only on the event loop. */
public final class AdvertPublisher {
    /** Limits how often old packets trigger the question whether a MASTER is alive. */
    private static final int QUESTIONS_PER_INTERVAL = 8;

    private static final int LOWEST_PRIORITY = 1;

    private final SendBatch outbox;
    private final AdvertDispatcher port;
    private final SendingInterface link;
    private final VirtualRouter router;
    private final AdvertSigner signer;
    private final AdvertSender sender;
    private final Consumer<String> errors;
    private InstanceSpec spec;
    private long askAgainAtNanos = Long.MIN_VALUE;

    /** @param errors receives a sentence for each failure */
    public AdvertPublisher(
            SendBatch outbox,
            AdvertDispatcher port,
            SendingInterface link,
            VirtualRouter router,
            InstanceSpec spec,
            Consumer<String> errors) {
        this.outbox = outbox;
        this.port = port;
        this.link = link;
        this.router = router;
        this.spec = spec;
        this.errors = errors;
        this.signer = new AdvertSigner(spec);
        this.sender = new AdvertSender(signer, outbox, this::failed);
    }

    /** Applies a new spec for the same virtual router. */
    public void configure(InstanceSpec changed) {
        spec = changed;
        signer.configure(changed);
        sender.forget();
    }

    /** The encoded adverts and their counters. */
    public AdvertSender sender() {
        return sender;
    }

    AdvertSigner signer() {
        return signer;
    }

    /** Encodes the adverts in advance, so that a take-over does not wait for that. */
    public void prepare() {
        IpAddress from = link.source();
        if (from != null && link.canSpeak() && router.state() != VrrpState.INIT) {
            sender.prepare(spec, from, link.sendIfindex(), router.effectivePriority());
        }
    }

    /**
     * Sends an advert, if the link allows it.
     *
     * @param batched whether it may wait for the end of the loop's turn, as periodic adverts do
     */
    public void send(int priority, boolean batched) {
        RawSocket socket = link.socket();
        IpAddress from = link.source();
        if (socket == null || from == null || !link.canSpeak()) {
            return;
        }
        raiseVirtualMac();
        if (batched) {
            sender.post(spec, socket, from, link.sendIfindex(), priority);
        } else {
            // Separately from queued adverts: they share a buffer, which is signed again.
            outbox.flush();
            sender.post(spec, socket, from, link.sendIfindex(), priority);
            outbox.flush();
        }
    }

    /** A virtual MAC is up while MASTER: before the first advert, and again if somebody set it down. */
    public void raiseVirtualMac() {
        int failure = link.raise();
        if (failure < 0) {
            errors.accept("its virtual MAC could not be set up: " + Errno.describe(failure));
        }
    }

    /** Sends an advert of the lowest priority, which displaces no MASTER; returns whether it left this host. */
    public boolean sendTest() {
        RawSocket socket = link.socket();
        IpAddress from = link.source();
        if (socket == null || from == null || !link.canSpeak()) {
            return false;
        }
        sender.post(spec, socket, from, link.sendIfindex(), LOWEST_PRIORITY);
        outbox.flush();
        return !sender.reachedNobody();
    }

    /** Asks whether a MASTER is alive. Only a fresh answer distinguishes a wrong clock from a replay. */
    void ask(long now) {
        RawSocket socket = port.socket();
        IpAddress from = link.source();
        boolean takesPart = router.state() == VrrpState.BACKUP || router.state() == VrrpState.MASTER;
        if (now < askAgainAtNanos || !takesPart || socket == null || from == null || !link.canSpeak()) {
            return;
        }
        pauseQuestions(now);
        outbox.flush();
        if (signer.ask()) {
            // Never from a virtual MAC: the switch would take this host for the MASTER.
            sender.post(spec, socket, from, socket.ifindex(), router.effectivePriority());
            outbox.flush();
        }
    }

    /** Answers that question. A MASTER that has resigned repeats the resignation, unless it has seen its successor. */
    void answer() {
        boolean resigned = router.isHandingOver();
        if (router.state() == VrrpState.MASTER && !(resigned && signer.hasDoubts()) && signer.answer()) {
            send(resigned ? 0 : router.effectivePriority(), false);
        }
    }

    /** Called after a question or an accepted advert, because some networks deliver each advert twice. */
    void pauseQuestions(long now) {
        askAgainAtNanos = now + router.activeIntervalNanos() / QUESTIONS_PER_INTERVAL;
    }

    private void failed(int failure) {
        // The right to send was there when the socket was opened.
        String cause = Errno.EPERM.is(failure)
                ? "EPERM, a packet filter of this host (nftables, iptables) drops IP protocol 112"
                : Errno.describe(failure);
        errors.accept("an advertisement could not be sent on " + spec.interfaceName() + ": " + cause);
    }
}
