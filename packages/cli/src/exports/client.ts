/** `quorate/client`: everything that `@quorate/client` exports. */
export * from '@quorate/client'
