using RedisLocking;

namespace DocumentEditor.Editing;

/// <summary>The response to a request that starts an edit.</summary>
/// <param name="Handle">The secret lease handle that the page sends with each heartbeat, save and cancel request.</param>
/// <param name="Text">The text to edit.</param>
/// <param name="HeartbeatMilliseconds">The interval at which the page must send a heartbeat.</param>
public sealed record EditStarted(LeaseHandle Handle, string Text, int HeartbeatMilliseconds);

/// <summary>The body of a heartbeat or cancel request.</summary>
public sealed record EditRequest(LeaseHandle? Handle);

/// <summary>The body of a save request. The edit continues after the save.</summary>
public sealed record SaveRequest(LeaseHandle? Handle, string? Text);
