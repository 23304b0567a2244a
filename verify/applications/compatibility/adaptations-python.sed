# Changes to the Python tests of release 0.10.0 that are no upgrade steps. Each keeps a test running that would otherwise
# need an exception for one detail.
