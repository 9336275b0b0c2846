// Entry for `require('celeriac')` in loaders that cannot load ES modules, such as Jest's. Node's own loads those instead.
module.exports = require('./dist/library.cjs').main()
