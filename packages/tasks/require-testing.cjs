// Like `require.cjs`, for `celeriac/testing`. Both come from one file, so that the test kit knows the application's classes.
module.exports = require('./dist/library.cjs').testing()
