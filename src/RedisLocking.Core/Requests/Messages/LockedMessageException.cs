namespace RedisLocking.Core.Requests.Messages;

/// <summary>
/// The exception that is thrown when the lock settings of a message type, such as a MediatR request, are invalid. This programming error is detected
/// before the message is handled.
/// </summary>
internal sealed class LockedMessageException(Type request, string reason, Exception? innerException = null)
    : InvalidOperationException($"The lock of request {request.FullName}: {reason}.", innerException);
