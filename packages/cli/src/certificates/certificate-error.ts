import { CodedError } from '@quorate/protocol/platform/coded-error'

/** Why `quorate certificates` or `quorate ensemble --tls` cannot write certificates. */
export type CertificateErrorCode =
  /** The directory or its files cannot be read or written. */
  | 'CERTIFICATE_DIRECTORY_UNUSABLE'
  /** `ca.pem` or `ca-key.pem` is missing, damaged or expired, or the two do not match. */
  | 'CERTIFICATE_AUTHORITY_UNUSABLE'
  /** The default directory has no CA for client certificates. Pass the directory that has the servers' CA as `--out`. */
  | 'CERTIFICATE_AUTHORITY_MISSING'
  /** The command refuses to overwrite a file that its CA did not issue. Move the file away. */
  | 'CERTIFICATE_FOREIGN'

export class CertificateError extends CodedError<CertificateErrorCode> {
  override readonly name = 'CertificateError'
}
