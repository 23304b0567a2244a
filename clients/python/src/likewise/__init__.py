"""Client for Likewise, the service for likes, reactions and votes. Start with `Likewise`."""

from .changes import Changes
from .client import Likewise
from .errors import LikewiseError, Refused, Unavailable
from .listing import Listing, Page
from .stream import Stream

__all__ = ["Changes", "Likewise", "LikewiseError", "Listing", "Page", "Refused", "Stream", "Unavailable"]
