/** `quorate/recipes`: everything that `@quorate/recipes` exports. */
export * from '@quorate/recipes'
