#!/bin/sh
# Makes the files in this folder again, with OpenSSL and Java. They are for tests only, and valid for a hundred years.
set -eu
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
rm -f ./*.p12 ./*.jks
new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 36500 -utf8 -multivalue-rdn'
$new -subj '/CN=Store Authority' -keyout "$work/ca.key" -out ca.pem
issue() {
  $new -subj "$2" -CA ca.pem -CAkey "$work/ca.key" -keyout "$work/$1.key" -out "$work/$1.crt" \
    -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1 -addext "extendedKeyUsage=$3"
  cat "$work/$1.key" "$work/$1.crt" >"$1.pem"
}
issue node '/O=Acme/CN=node' serverAuth,clientAuth
issue server-only '/CN=server' serverAuth
issue revoked '/CN=revoked' clientAuth
issue odd '/DC=org/C=DE/O=Müller, Meier \+ "Co" <a=b>;#\\/OU= ops /CN=ann+UID=7/emailAddress=ann@example.org' clientAuth

touch "$work/index"
printf '[ca]\ndefault_ca=own\n[own]\ndatabase=%s/index\ndefault_md=sha256\n' "$work" >"$work/ca.cnf"
ca="openssl ca -config $work/ca.cnf -cert ca.pem -keyfile $work/ca.key"
$ca -revoke "$work/revoked.crt"
$ca -gencrl -crldays 36500 -out crl.pem

export_node="openssl pkcs12 -export -in node.pem -certfile ca.pem -name node -passout pass:store-secret"
$export_node -out openssl.p12
$export_node -legacy -out legacy.p12
from="keytool -importkeystore -srckeystore openssl.p12 -srcstorepass store-secret -deststorepass store-secret"
$from -destkeystore keystore.p12 -deststoretype PKCS12
$from -destkeystore keystore.jks -deststoretype JKS -srcalias node -destkeypass key-secret
trust='keytool -importcert -noprompt -alias ca -file ca.pem -storepass trust-secret'
$trust -keystore truststore.p12 -storetype PKCS12
$trust -keystore truststore.jks -storetype JKS

cat >"$work/Subject.java" <<'JAVA'
import java.security.cert.*;
class Subject {
  public static void main(String[] arguments) throws Exception {
    var certificate = (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(System.in);
    System.out.write(certificate.getSubjectX500Principal().getName().getBytes("UTF-8"));
    System.out.flush();
  }
}
JAVA
java "$work/Subject.java" <"$work/odd.crt" >odd-subject.txt
