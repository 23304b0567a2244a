# The upgrade steps of the changelog that the Python tests of release 0.10.0 need.

# The tests expect a client to begin at its first URL, so each client gets `keep_order`.
$a\
import likewise\
likewise.Likewise.__init__.__kwdefaults__["keep_order"] = True\
likewise.AsyncLikewise.__init__.__kwdefaults__["keep_order"] = True
