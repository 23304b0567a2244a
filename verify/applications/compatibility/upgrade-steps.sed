# The upgrade steps of the changelog that the TypeScript tests of release 0.10.0 need.
