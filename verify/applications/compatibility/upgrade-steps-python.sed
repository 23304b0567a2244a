# The upgrade steps of the changelog that the Python tests of release 0.10.0 need.
