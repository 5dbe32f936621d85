/** `Required<T>` for members that may be undefined. */
export type Complete<T> = T & Record<keyof T, unknown>
