using RedisLocking.Core.Requests.Policies;

namespace RedisLocking.Core.Requests.Messages;

/// <summary>
/// Provides access to the HTTP request during which a message, such as a MediatR request, was sent. The ASP.NET Core package registers the implementation.
/// </summary>
internal abstract class HttpCaller
{
    public const string PropertyRemedy = "put the value in a property of the message, and refer to that property in the template";

    protected abstract bool HasDisconnected { get; }

    /// <summary>Determines whether a placeholder in a lock template gets its value from the HTTP request instead of a property of the message.</summary>
    public static bool ProvidesValue(LockPlaceholder placeholder) => PlaceholderSources.IsAvailableToMessages(placeholder.Source);

    /// <summary>
    /// Determines whether the client of the current HTTP request has disconnected. This distinguishes a disconnect from other causes of
    /// cancellation, because the transaction of a successful handler is still committed after a disconnect.
    /// </summary>
    public static bool HasClientDisconnected(IServiceProvider scope) => scope.GetService(typeof(HttpCaller)) is HttpCaller { HasDisconnected: true };

    /// <summary>Returns a function that reads the value from the current HTTP request. Outside a request, the value is unreadable.</summary>
    /// <exception cref="FormatException">The placeholder refers to a function that isn't registered.</exception>
    public abstract Func<PlaceholderValue> GetReader(LockPlaceholder placeholder);

    // The value is unknown rather than absent. With a default, a job would hold a different lock than the users whose data it changes.
    protected static PlaceholderValue CreateOutsideRequest(LockPlaceholder placeholder) =>
        PlaceholderValue.Unreadable(new LockTemplateValueException(placeholder, $"cannot be read outside an HTTP request; {PropertyRemedy}"));
}
