# The reference topology, upgraded to a release with kubernetes#134773.
upgrade: { to: v1.34.0 }
