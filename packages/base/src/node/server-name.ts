/**
 * The names that a client may send in TLS's server name indication (RFC 6066): labels of letters, digits and hyphens, without a
 * trailing dot, and no address. Java's servers end the handshake at any other, such as `kafka_1`.
 */
export const SERVER_NAME: RegExp = /^(?![\d.]+$)(?:(?!-)[a-z\d-]{1,63}(?<!-)(?:\.(?!$)|$))+$/i
