/** Explains a failed TLS handshake. */

/** The first pattern that matches the error's code applies. An alert is the other side's verdict on this server. */
const explanations: readonly (readonly [RegExp, string])[] = [
  [
    /WRONG_VERSION_NUMBER|HTTPS?_(?:PROXY_)?REQUEST|PACKET_LENGTH_TOO_LONG|UNKNOWN_PROTOCOL/,
    'the other side sent plain text, but this port uses TLS',
  ],
  [/PEER_DID_NOT_RETURN_A_CERTIFICATE/, 'the other side presented no certificate'],
  [/ALERT_CERTIFICATE_REQUIRED/, 'the other side requires a certificate'],
  [/ALERT_UNKNOWN_CA/, "the other side does not trust the CA of this server's certificate"],
  [
    /ALERT_CERTIFICATE_EXPIRED/,
    "the other side reports that this server's certificate has expired",
  ],
  [/ALERT_CERTIFICATE_REVOKED/, "the other side reports that this server's certificate is revoked"],
  [
    /ALERT_(?:BAD_|UNSUPPORTED_)?CERTIFICATE/,
    "the other side refused this server's certificate; check its trust store and the host names in the certificate",
  ],
  [
    /UNSUPPORTED_PROTOCOL|ALERT_PROTOCOL_VERSION|VERSION_TOO_LOW/,
    'the two sides have no TLS version in common',
  ],
  [
    /NO_SHARED_CIPHER|NO_SUITABLE_SIGNATURE_ALGORITHM|NO_SHARED_SIGNATURE/,
    "the two sides have no cipher suite in common that suits this server's key",
  ],
  [
    /ALERT_HANDSHAKE_FAILURE/,
    'the other side refused the handshake; check its cipher suites and whether it accepts this certificate',
  ],
  [/^CERT_HAS_EXPIRED/, "the other side's certificate or its CA has expired"],
  [/^CERT_NOT_YET_VALID/, "the other side's certificate is not valid yet; check both clocks"],
  [/^CERT_REVOKED/, "the other side's certificate is revoked"],
  [
    /^UNABLE_TO_GET_CRL|^CRL_SIGNATURE_FAILURE/,
    "the other side's certificate is not from a CA in the trust store, or the CRL file has no revocation list from its CA",
  ],
  [
    /^CRL_SCOPE_UNSUPPORTED/,
    'the revocation list has a critical extension, which cannot be checked while two certificates have the same subject. Issue the certificates and lists with authority key identifiers',
  ],
  [/^CRL_/, "the revocation list for the other side's certificate has expired or is not valid"],
  [
    /SELF_SIGNED|UNABLE_TO_VERIFY_LEAF|UNABLE_TO_GET_ISSUER|^CERT_(?:UNTRUSTED|SIGNATURE_FAILURE)/,
    "the other side's certificate is not from a CA in the trust store",
  ],
  [
    /^CERT_REJECTED/,
    "the TRUSTED CERTIFICATE block of the other side's CA does not allow this role",
  ],
  [/^INVALID_PURPOSE/, "the key usage of the other side's certificate does not allow this role"],
  [/ALTNAME_INVALID|HOSTNAME_MISMATCH/, "the other side's certificate does not name its host"],
  [/HANDSHAKE_TIMEOUT|ETIMEDOUT/, 'the handshake did not finish in time'],
  [
    /ECONNRESET|EPIPE|UNEXPECTED_EOF/,
    'the other side closed the connection during the handshake; it may not use TLS, or may not trust this server',
  ],
]

/**
 * Returns a clause without a full stop, such as "the other side's certificate is revoked".
 * @param error an error of a TLS socket, or its `authorizationError`, which is a code
 */
export function describeTlsError(error: unknown): string {
  const { code, reason, message } = Object(error) as Record<string, unknown>
  const name = typeof error === 'string' ? error : String(code)
  const explanation = explanations.find(([pattern]) => pattern.test(name))?.[1]
  // The message of an OpenSSL error includes addresses and source files. Its reason does not.
  return explanation ?? String(reason ?? message ?? error).trim()
}
