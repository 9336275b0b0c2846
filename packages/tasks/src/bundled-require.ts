// Dependencies in CommonJS `require` Node's modules. In a bundle that is an ES module, esbuild gives them a stand-in that
// throws unless there is a global `require`. Everywhere else this file does nothing. It must be the entry's first import.
import { createRequire } from 'node:module'

if (typeof require === 'function') {
  try {
    require('node:os')
  } catch {
    globalThis.require = createRequire(import.meta.url)
  }
}
