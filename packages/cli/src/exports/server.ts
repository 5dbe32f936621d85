/** `quorate/server`: everything that `@quorate/server` exports. */
export * from '@quorate/server'
