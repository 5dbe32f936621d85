/** Bugs in backups and restores. Release 0.8.0 had the first two. */
import type { Mutant } from '../mutant.ts'

export const backupMutants: readonly Mutant[] = [
  {
    name: 'slow-archive-splits-groups',
    explanation:
      'A round of archiving that takes over 5 s is mistaken for a wrong clock, so each group is restored to the end of its own log.',
    hasBackups: true,
    hasPartitions: true,
    edits: [
      {
        file: 'backup/src/schedule/backup-writer.ts',
        original: 'Math.min(tails[it]!, after[it] ?? 0)',
        replacement: 'tails[it]',
      },
      {
        file: 'backup/src/restore/archive-cut.ts',
        original: 'const toTimeMs = requestedMs ?? end.timeMs',
        replacement: `const timesMs = groupsOf(backup).flatMap((it) => Array.from(logOf(it), (txn) => txn.timeMs))
          const lastMs = Math.max(...timesMs)
          const toTimeMs = requestedMs ?? (lastMs > end.timeMs + 5000 ? lastMs : end.timeMs)`,
      },
    ],
  },
  {
    name: 'other-histories-ignored',
    explanation:
      'A restore that names one history ignores those beside it, and issues the fencing tokens of an earlier restore again.',
    hasBackups: true,
    edits: [
      {
        file: 'backup/src/restore/neighbouring-backups.ts',
        original: 'if (chains.length === 0) return sourceZxid',
        replacement: 'return sourceZxid',
      },
    ],
  },
  {
    name: 'backup-file-not-fsynced',
    explanation: 'A log file or a manifest gets its name without an fsync.',
    hasBackups: true,
    edits: [
      {
        file: 'backup/src/directory/file-medium.ts',
        original: 'append(output, part)\n        output.sync(rethrow)',
        replacement: 'append(output, part)',
      },
    ],
  },
  {
    name: 'one-backup-too-many-removed',
    explanation: 'Retention keeps one backup fewer than it should.',
    hasBackups: true,
    edits: [
      {
        file: 'backup/src/directory/backup-directory.ts',
        original: 'count < retainCount &&',
        replacement: 'count < retainCount - 1 &&',
      },
    ],
  },
]
