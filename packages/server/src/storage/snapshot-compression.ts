/** Chooses the compressor for a new snapshot, by `snapshot.compression.method`. */
import { type SnapshotWriterOptions, snappyStreamCompressor } from '@quorate/log'
import { compress } from 'snappyjs'
import type { ServerConfig } from '../config/server-config.ts'
import { newGzipCompressor } from '../platform/native-gzip.ts'

/** Options for one {@link SnapshotWriter}: a compressor cannot be shared. */
export function compressionOptions(
  config: ServerConfig,
): Partial<Pick<SnapshotWriterOptions, 'gzip' | 'snappy'>> {
  if (config.compressesSnapshots) return { gzip: newGzipCompressor() }
  return config.snapshotCompression === 'snappy' ? { snappy: snappyStreamCompressor(compress) } : {}
}
