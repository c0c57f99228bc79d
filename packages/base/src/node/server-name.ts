/**
 * Matches the names that a client may send in TLS's server name indication (RFC 6066): labels of letters, digits and
 * hyphens, no trailing dot, and no IP address. Java servers abort the handshake on any other name, such as `kafka_1`.
 */
export const SERVER_NAME: RegExp = /^(?![\d.]+$)(?:(?!-)[a-z\d-]{1,63}(?<!-)(?:\.(?!$)|$))+$/i
