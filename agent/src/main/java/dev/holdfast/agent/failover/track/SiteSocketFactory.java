package dev.holdfast.agent.failover.track;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import javax.net.ssl.SSLSocketFactory;

/**
 * Starts TLS for a given site, whichever address the connection goes to. The site's name is sent as the server name
 * (SNI), and the certificate must match it. {@code HttpsURLConnection} has no setting for that, but it opens the
 * connection itself and only has TLS layered on top, if its factory cannot create unconnected sockets.
 */
final class SiteSocketFactory extends SSLSocketFactory {
    private final SSLSocketFactory delegate;
    private final String site;

    SiteSocketFactory(SSLSocketFactory delegate, String site) {
        this.delegate = delegate;
        this.site = site;
    }

    @Override
    public Socket createSocket(Socket connected, String host, int port, boolean autoClose) throws IOException {
        return delegate.createSocket(connected, site, port, autoClose);
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        return startTls(new Socket(host, port));
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localAddress, int localPort) throws IOException {
        return startTls(new Socket(host, port, localAddress, localPort));
    }

    @Override
    public Socket createSocket(InetAddress address, int port) throws IOException {
        return startTls(new Socket(address, port));
    }

    @Override
    public Socket createSocket(InetAddress address, int port, InetAddress localAddress, int localPort)
            throws IOException {
        return startTls(new Socket(address, port, localAddress, localPort));
    }

    private Socket startTls(Socket connected) throws IOException {
        return createSocket(connected, site, connected.getPort(), /* autoClose= */ true);
    }

    @Override
    public String[] getDefaultCipherSuites() {
        return delegate.getDefaultCipherSuites();
    }

    @Override
    public String[] getSupportedCipherSuites() {
        return delegate.getSupportedCipherSuites();
    }
}
