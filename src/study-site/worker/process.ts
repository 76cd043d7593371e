/** The members of Node's `process` that the assert package reads. The build substitutes this for the global. */
export const process = { env: {}, emitWarning(): void {} }
