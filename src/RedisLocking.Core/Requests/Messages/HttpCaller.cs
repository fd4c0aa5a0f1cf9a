using RedisLocking.Core.Requests.Policies;

namespace RedisLocking.Core.Requests.Messages;

/// <summary>
/// Provides access to the HTTP request during which a message, such as a MediatR request, was sent. The ASP.NET Core package registers the implementation.
/// </summary>
internal abstract class HttpCaller
{
    protected abstract bool HasDisconnected { get; }

    /// <summary>Determines whether a placeholder in a lock template gets its value from the HTTP request instead of a property of the message.</summary>
    public static bool ProvidesValue(LockPlaceholder placeholder) => PlaceholderSources.IsAvailableToMessages(placeholder.Source);

    /// <summary>
    /// Determines whether the client of the current HTTP request has disconnected. This distinguishes a disconnect from other causes of
    /// cancellation, because the transaction of a successful handler is still committed after a disconnect.
    /// </summary>
    public static bool HasClientDisconnected(IServiceProvider scope) => scope.GetService(typeof(HttpCaller)) is HttpCaller { HasDisconnected: true };

    /// <summary>Returns a function that reads the value from the current HTTP request. Outside a request, the function returns null.</summary>
    /// <exception cref="FormatException">The placeholder refers to a function that isn't registered.</exception>
    public abstract Func<string?> GetReader(LockPlaceholder placeholder);
}
