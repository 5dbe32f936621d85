/** What a server needs to read its configuration, without loading the rest of this package. */
export { groupCountMax, partitionDefaults, type PartitionSettings } from './model/settings.ts'
export { patternCountMax, patternLengthMax, UnitPatterns } from './model/unit-patterns.ts'
export { PartitionError } from './partition-error.ts'
