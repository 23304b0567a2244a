# The upgrade steps of the changelog that the Python tests of release 0.9.0 need. The script `run` also installs urllib3.

# A cluster without voters gets `--min-copies 1`.
/"--voters"/!s/"--cluster", "127.0.0.1:0"/&, "--min-copies", "1"/

# A test that counts requests gives its counts an option, so that they don't share a query.
/def test_a_call_waits_for_its_turn_only_while_the_node_answers/,/^class /s/likes.count("p")/likes.count("p", kind="like")/
s/pool.map(lambda _: self.read(likes, 1)/pool.map(lambda _: likes.count("p", kind="like")["post"]/
