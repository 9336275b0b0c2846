"""The platform inside the wheel. `npm run pack` puts the files of the npm package beside this one. See ADR 0051."""
