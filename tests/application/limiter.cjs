// A module that keeps the time at which it was loaded.
const now = () => Date.now();
const openedMs = now();
exports.isOpen = () => now() >= openedMs;
