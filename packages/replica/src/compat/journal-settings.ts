/** The exported form of the journal's settings. Quorate's own signatures use the exact one. */
import type { JournalSettings as ExactSettings } from '../change-journal/journal-settings.ts'

/** Programs for 0.5.0 leave these out. */
type LaterSettings = Partial<
  Pick<ExactSettings, 'referredBytesMin' | 'logHoldMs' | 'heavyBytesPerSecond'>
>

/** How a replica keeps its change journal, from which change streams and the history of nodes are served. */
export interface JournalSettings extends Omit<ExactSettings, keyof LaterSettings>, LaterSettings {}
