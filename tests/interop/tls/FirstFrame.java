// Prints the TLS version and the first byte of each port's answer to an AMQP header.
// Arguments: CACERTFILE PORT...
import java.io.FileInputStream;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

public class FirstFrame {
  public static void main(String[] arguments) throws Exception {
    var store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    try (var file = new FileInputStream(arguments[0])) {
      var authority = CertificateFactory.getInstance("X.509").generateCertificate(file);
      store.setCertificateEntry("ca", authority);
    }
    var trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    var context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    for (int i = 1; i < arguments.length; i++) {
      int port = Integer.parseInt(arguments[i]);
      try (var socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port)) {
        socket.getOutputStream().write(new byte[] {'A', 'M', 'Q', 'P', 0, 0, 9, 1});
        int first = socket.getInputStream().read();
        System.out.println(socket.getSession().getProtocol() + " " + first);
      }
    }
  }
}
