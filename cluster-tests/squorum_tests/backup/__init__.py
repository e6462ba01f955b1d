"""Runs `squorum backup`, and checks what a restored cluster contains."""
