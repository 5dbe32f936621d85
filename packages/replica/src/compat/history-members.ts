/** The deprecated members of `DiskHistory` and `DisklessHistory`, which inherit them. */
export abstract class DeprecatedHistoryMembers {
  abstract whenLogIdle(done: () => void): void

  /** @deprecated Use {@link whenLogIdle}. */
  whenLogRests(done: () => void): void {
    this.whenLogIdle(done)
  }
}
