namespace RedisLocking.Core.Attributes.Messages;

/// <summary>The lock of a message type is wrong. This is a programming mistake, which is found before the message is handled.</summary>
internal sealed class LockedMessageException(Type request, string mistake, Exception? innerException = null)
    : InvalidOperationException($"The lock of request {request.FullName}: {mistake}.", innerException);
