using RedisLocking.Core.Attributes.Policies;

namespace RedisLocking.Core.Attributes.Messages;

/// <summary>The client whose HTTP request has sent a message. The package for ASP.NET Core registers it.</summary>
internal abstract class HttpCaller
{
    protected abstract bool HasHungUp { get; }

    /// <summary>Whether the placeholder of a message names a value of the HTTP request, and not a property.</summary>
    public static bool Fills(LockPlaceholder placeholder) => PlaceholderSources.IsAvailableToMessages(placeholder.Source);

    /// <summary>Whether the current flow serves a request whose client has hung up. A handler that has succeeded is committed then.</summary>
    public static bool HasHungUpOn(IServiceProvider scope) => scope.GetService(typeof(HttpCaller)) is HttpCaller { HasHungUp: true };

    /// <summary>Returns what reads the value from the current HTTP request. Outside of a request, that gives null.</summary>
    /// <exception cref="FormatException">The placeholder names a function that is not registered.</exception>
    public abstract Func<string?> ReaderOf(LockPlaceholder placeholder);
}
