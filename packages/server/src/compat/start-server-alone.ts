import { startStandaloneServer } from '../lifecycle/start-server.ts'

/** @deprecated Use {@link startStandaloneServer}. */
export const startServerAlone: typeof startStandaloneServer = startStandaloneServer
