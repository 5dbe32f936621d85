/** `quorate/testkit`: everything that `@quorate/testkit` exports. */
export * from '@quorate/testkit'
