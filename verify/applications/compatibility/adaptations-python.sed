# Changes to the Python tests of release 0.10.0 that are no upgrade steps. Each keeps a test running that would otherwise
# need an exception for one detail.

# An unlike without a known version sends `seen=1`, which saves a request.
s/\["1", "1", "0", "1"\]/["1", "1", "1"]/

# A total takes a period.
s/"GET total", {"prefix": None, "kind": "like"}/"GET total", {"prefix": None, "kind": "like", "since": None, "until": None}/
