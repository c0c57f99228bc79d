#!/bin/bash
# Makes the files of test/oracle/trust-table again, with OpenSSL 3.0 and Java's keytool. They are for tests only.
# Certificates are valid from 2020 to 2120, unless they are meant not to be. Every store's password is "changeit".
# shown/ has what a peer shows: its key, its certificate, and further certificates. stores/ has truststores and keystores.
set -euo pipefail
out=$(cd "$(dirname "$0")" && pwd)
rm -rf "$out/shown" "$out/stores" && mkdir "$out/shown" "$out/stores"
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
cd "$work"
printf '[ca]\ndefault_ca=own\n[own]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\npolicy=any\nunique_subject=no\n[any]\n' >ca.cnf

# issue NAME ISSUER SUBJECT [EXTENSION…]. Without extensions, the certificate has version 1. KEY reuses another one's key.
issue() {
  local name=$1 issuer=$2 subject=$3 signer extensions=()
  shift 3
  if [ -n "${KEY:-}" ]; then cp "$KEY.key" "$name.key"
  elif [ -n "${RSA:-}" ]; then openssl genrsa -out "$name.key" "$RSA"
  else openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 -out "$name.key"; fi
  if [ "$issuer" = "$name" ]; then signer=(-selfsign); else signer=(-cert "$issuer.crt"); fi
  [ $# = 0 ] || { printf '%s\n' "$@" >extensions && extensions=(-extfile extensions); }
  : >index
  openssl req -new -key "$name.key" -subj "$subject" -out request
  openssl ca -config ca.cnf -batch -notext -preserveDN -md "${HASH:-sha256}" -in request -out "$name.crt" "${signer[@]}" \
    -keyfile "$issuer.key" -startdate "${FROM:-20200101}000000Z" -enddate "${UNTIL:-21200101}000000Z" "${extensions[@]}" 2>log ||
    { cat log >&2 && return 1; }
}
CA=basicConstraints=critical,CA:true SIGNS=keyUsage=critical,keyCertSign,cRLSign
NO_CA=basicConstraints=critical,CA:false HERE=subjectAltName=DNS:localhost,IP:127.0.0.1 BOTH=extendedKeyUsage=serverAuth,clientAuth
USUAL=keyUsage=critical,digitalSignature,keyEncipherment
authority() { issue "$1" "$2" "/CN=${NAME:-$1}" "$CA${LIMIT:-}" $SIGNS "${@:3}"; }
leaf() { issue "$1" "$2" "/CN=$1" $NO_CA "${NAMES:-$HERE}" "${@:3}"; }
certificates() { for name; do cat "$name.crt"; done; }
show() { { cat "$2.key" && certificates "${@:2}"; } >"$out/shown/$1.pem"; } # FILE LEAF [CERTIFICATE…]
plain() { leaf "$@" && show "$1" "$1"; }
trust() { certificates "${@:2}" >"$out/stores/$1.pem"; }
keytool() { command keytool -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -noprompt "$@" 2>log || { cat log >&2 && return 1; }; }
add_trusted() { keytool -importcert -alias "$2" -file "$2.crt" -keystore "$out/stores/$1" -storepass changeit "${@:3}"; }
pkcs12() { openssl pkcs12 -export -passout pass:changeit -out "$out/stores/$1" "${@:2}"; }

# Two levels, and a stranger
authority root root && authority issuing root && authority sibling root && authority other other
plain direct root && plain stranger other
leaf app issuing && leaf neighbour issuing && leaf cousin sibling
show app app issuing && show app-alone app && show app-with-root app issuing root && show neighbour neighbour issuing
show app-unordered app root issuing && show app-surplus app other issuing && show cousin cousin sibling root
show stranger-with-root stranger other
NAME=root authority namesake namesake && plain impostor namesake
trust root root && trust issuing issuing && trust bundle issuing root && trust app app && trust other other

# Revocation lists of both levels
list() { openssl ca -config ca.cnf -md sha256 -cert "$1.crt" -keyfile "$1.key" "${@:2}" 2>log; }
: >index && list root -gencrl -crldays 36500 >"$out/stores/lists.pem"
list issuing -revoke neighbour.crt && list issuing -gencrl -crldays 36500 >>"$out/stores/lists.pem"

# Stores with a key
certificates issuing root >chain
with_key=(-inkey app.key -in app.crt -certfile chain -name app)
cp "$out/shown/app-with-root.pem" "$out/stores/key.pem"
pkcs12 key.p12 "${with_key[@]}"
pkcs12 key-rc2.p12 "${with_key[@]}" -legacy
pkcs12 key-3des.p12 "${with_key[@]}" -certpbe PBE-SHA1-3DES -keypbe PBE-SHA1-3DES -macalg sha1
pkcs12 openssl-no-key.p12 -nokeys -in root.crt
cp "$out/stores/key.p12" "$out/stores/key-and-other.p12" && add_trusted key-and-other.p12 other
cp "$out/stores/key.p12" "$out/stores/key-and-root.p12" && add_trusted key-and-root.p12 root
keytool -importkeystore -srckeystore "$out/stores/key-and-other.p12" -srcstorepass changeit \
  -destkeystore "$out/stores/key-and-other.jks" -deststoretype JKS -deststorepass changeit
add_trusted root.jks root -storetype JKS
add_trusted root.p12 root
add_trusted root-rc2.p12 root -J-Dkeystore.pkcs12.legacy
add_trusted root-open.p12 root -J-Dkeystore.pkcs12.certProtectionAlgorithm=NONE -J-Dkeystore.pkcs12.macAlgorithm=NONE

# keytool's own certificates, which have no basic constraints
made=(-keystore made.p12 -storepass changeit -alias made -startdate 2020/01/01 -validity 36500)
keytool -genkeypair "${made[@]}" -keyalg RSA -dname CN=localhost
openssl pkcs12 -in made.p12 -passin pass:changeit -nodes | openssl pkey -out keytool.key
openssl pkcs12 -in made.p12 -passin pass:changeit -nokeys | openssl x509 -out keytool.crt
show keytool keytool && add_trusted keytool.jks keytool -storetype JKS && plain under-keytool keytool

# `openssl req -x509`, and `openssl x509 -req` without extensions
issue self self /CN=localhost $CA && show self self && trust self self
issue v1 root /CN=localhost && show v1 v1 && trust v1 v1
leaf under-v1 v1 && show under-v1 under-v1 v1
issue v1-root v1-root /CN=v1-root && plain under-v1-root v1-root && trust v1-root v1-root
issue twin-root twin-root /CN=localhost $CA && issue twin twin-root /CN=localhost && show twin twin && trust twin-root twin-root

# Time
UNTIL=20210101 plain expired root && trust expired expired
FROM=21190101 plain early root
UNTIL=20210101 authority old-root old-root && plain under-old-root old-root && trust old-root old-root
UNTIL=20210101 plain expired-under-old-root old-root
UNTIL=20210101 KEY=issuing NAME=issuing authority old-issuing root && show app-old-issuing app old-issuing && trust old-issuing old-issuing
UNTIL=20210101 KEY=root NAME=root authority lapsed-root lapsed-root && trust lapsed-and-root lapsed-root root

# A new key under the old name
trust namesakes namesake root
UNTIL=20210101 NAME=root authority old-namesake old-namesake && plain under-old-namesake old-namesake && trust old-namesakes old-namesake root

# Cross-signing
KEY=root NAME=root authority crossed other && show app-crossed app issuing crossed
UNTIL=20210101 KEY=root NAME=root authority old-crossed other && show app-old-crossed app issuing old-crossed
KEY=issuing NAME=issuing authority issuing-by-other other && show app-two-issuers app issuing-by-other issuing

# Who may issue
leaf under-leaf direct && show under-leaf under-leaf direct && trust direct direct
below() { leaf "under-$1" "$1" && show "under-$1" "under-$1" "$1" && trust "$1" "$1"; }
issue unflagged root /CN=unflagged $SIGNS && below unflagged
issue unflagged-root unflagged-root /CN=localhost keyUsage=digitalSignature,keyCertSign && below unflagged-root && show unflagged-root unflagged-root
issue no-signing root /CN=no-signing $CA keyUsage=digitalSignature && below no-signing
authority for-servers root extendedKeyUsage=serverAuth && below for-servers
authority for-here root 'nameConstraints=critical,permitted;DNS:localhost' && below for-here
authority for-elsewhere root 'nameConstraints=critical,permitted;DNS:example.org' && below for-elsewhere
LIMIT=,pathlen:0 authority last root && below last
authority too-deep last && leaf under-too-deep too-deep && show under-too-deep under-too-deep too-deep last

# What a certificate is for
plain server-only root extendedKeyUsage=serverAuth && trust server-only server-only
plain client-only root extendedKeyUsage=clientAuth
plain any-use root extendedKeyUsage=anyExtendedKeyUsage
plain agreement-only root keyUsage=keyAgreement && trust agreement-only agreement-only
RSA=2048 plain encipherment-only root keyUsage=keyEncipherment
plain unknown-critical root 1.3.6.1.4.1.32473.1=critical,ASN1:NULL
HASH=sha1 plain sha1 root
RSA=1024 plain rsa-1024 root

# Names
named() { issue "$1" root "$2" $NO_CA "${@:3}" && show "$1" "$1"; }
named cn-only /CN=localhost && named cn-address /CN=127.0.0.1 && named two-cns /CN=localhost/CN=b.example
named cn-and-name /CN=localhost subjectAltName=DNS:b.example
named cn-and-address /CN=localhost subjectAltName=IP:127.0.0.1
named names /CN=names 'subjectAltName=DNS:*.kafka.example,DNS:b-*.part.example,DNS:*.internal,DNS:UPPER.example,DNS:kafka_1,DNS:127.0.0.1'

# cert-manager: tls.crt has the leaf and its issuer, and a certificate that asks for only dnsNames has no subject
RSA=2048 issue cert-manager issuing / $NO_CA $USUAL subjectAltName=critical,DNS:localhost && show cert-manager cert-manager issuing
# SPIFFE: SPIRE's subject names no workload, and Istio's is empty
ID=URI:spiffe://example.org/ns/shop/sa/billing SVID=keyUsage=critical,digitalSignature,keyEncipherment,keyAgreement
issue spire-ca root /C=US/O=SPIFFE $CA $SIGNS subjectAltName=URI:spiffe://example.org && trust spire-ca spire-ca
issue spire spire-ca /C=US/O=SPIRE $NO_CA $SVID $BOTH subjectAltName=$ID && show spire spire spire-ca
issue spire-dns spire-ca /C=US/O=SPIRE/CN=localhost $NO_CA $SVID $BOTH subjectAltName=DNS:localhost,$ID && show spire-dns spire-dns spire-ca
issue istio root / $NO_CA $USUAL $BOTH subjectAltName=critical,$ID && show istio istio
# Vault: `issuing_ca` is an intermediate, leaves have no basic constraints, and keys are PKCS#1
RSA=2048 authority vault-ca root && trust vault-ca vault-ca
RSA=2048 issue vault vault-ca /CN=localhost $SVID $BOTH $HERE && openssl rsa -traditional -in vault.key -out vault.key 2>log && show vault vault vault-ca
# Strimzi: an authority with path length 0 that keeps its key when it is renewed, and users without extensions
HASH=sha512 RSA=4096 issue strimzi-old strimzi-old '/O=io.strimzi/CN=clients-ca v0' $CA,pathlen:0 $SIGNS
HASH=sha512 KEY=strimzi-old issue strimzi-ca strimzi-ca '/O=io.strimzi/CN=clients-ca v0' $CA,pathlen:0 $SIGNS && add_trusted strimzi.p12 strimzi-ca
HASH=sha512 RSA=2048 issue strimzi-user strimzi-old /CN=billing && show strimzi-user strimzi-user
HASH=sha512 RSA=2048 issue strimzi-broker strimzi-old /O=io.strimzi/CN=my-cluster-kafka $HERE && show strimzi-broker strimzi-broker strimzi-old
