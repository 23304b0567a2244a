# Changes to the Python tests of release 0.9.0 that are no upgrade steps. Each keeps a test running that would otherwise
# need an exception for one detail.

# `top` passes two new options to `request`. Release 0.9.0 told a subclass to declare `**query`, and listed no options.
/^    ("top", "", "GET top", /s/"prefix": None/&, "until": None, "minus": None/
