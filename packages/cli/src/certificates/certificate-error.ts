import { CodedError } from '@quorate/data-tools/reporting'

/** Why `quorate certificates` or `quorate ensemble --tls` cannot write certificates. */
export type CertificateErrorCode =
  /** The certificate directory, or a file in it, cannot be read or written. */
  | 'CERTIFICATE_DIRECTORY_UNUSABLE'
  /** `ca.pem` or `ca-key.pem` is missing, damaged or expired, or the two do not match. */
  | 'CERTIFICATE_AUTHORITY_UNUSABLE'
  /** Only client certificates were requested, and the default directory has no CA. Name the directory of the servers' CA with `--out`. */
  | 'CERTIFICATE_AUTHORITY_MISSING'
  /** A file in the certificate directory was not issued by its CA, so it is not overwritten. */
  | 'CERTIFICATE_FOREIGN'

export class CertificateError extends CodedError<CertificateErrorCode> {
  override readonly name = 'CertificateError'
}
