"""Models that were trained elsewhere: reading their files, finding their signature, and scoring with them."""
