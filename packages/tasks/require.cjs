// Entry for `require('celeriac')` in loaders other than Node's own, such as Jest's, which may not support ES modules.
try {
  module.exports = require('./dist/index.js')
} catch (cause) {
  if (cause?.name !== 'SyntaxError' && cause?.code !== 'ERR_REQUIRE_ESM') throw cause
  throw new Error(
    'celeriac is an ES module, and this loader supports only CommonJS. With Jest, load it with `import` in a test that ' +
      'is an ES module, and set NODE_OPTIONS=--experimental-vm-modules.',
    { cause },
  )
}
