import common from './common.json'
import home from './home.json'
import signIn from './sign-in.json'

export const texts = { common, home, signIn }
