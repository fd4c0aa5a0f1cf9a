namespace RedisLocking.Core.Attributes.Messages;

/// <summary>The client whose HTTP request has sent a message. The package for ASP.NET Core registers it.</summary>
internal abstract class HttpCaller
{
    protected abstract bool HasHungUp { get; }

    /// <summary>Whether the current flow serves a request whose client has hung up. A handler that has succeeded is committed then.</summary>
    public static bool HasHungUpOn(IServiceProvider scope) => scope.GetService(typeof(HttpCaller)) is HttpCaller { HasHungUp: true };
}
