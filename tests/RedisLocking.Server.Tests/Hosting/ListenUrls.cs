namespace RedisLocking.Server.Tests.Hosting;

internal static class ListenUrls
{
    /// <summary>Gets the URL of a Unix domain socket. On Windows, ASP.NET Core requires a drive letter in its path.</summary>
    public static string UnixSocket => OperatingSystem.IsWindows() ? "http://unix:/c:/run/locks.sock" : "http://unix:/run/locks.sock";
}
