/** A file that a restart could not use. */
export interface Finding {
  readonly file: string
  readonly reason: string
}

/** The errors of devices, of file systems with checksums, and of decompression. */
const damageCodes = /^(EIO|EBADMSG|EUCLEAN|Z_DATA_ERROR|Z_BUF_ERROR|SNAPSHOT_COMPRESSION)$/

/** @throws the error itself if it says nothing about the file's contents */
export function reasonOf(error: unknown): string {
  const { code = '', message } = error as NodeJS.ErrnoException
  if (code === 'ENOENT') return 'the file is missing'
  if (damageCodes.test(code)) return `the file cannot be read (${message})`
  throw error
}
