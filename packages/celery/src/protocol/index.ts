/** This entry point imports no module of Node.js, because the contracts build on it and the console imports those. */
export * from './broker-headers.ts'
export * from './signature-dict.ts'
export * from './task-body.ts'
export * from './task-call.ts'
export * from './task-headers.ts'
export * from './task-value.ts'
