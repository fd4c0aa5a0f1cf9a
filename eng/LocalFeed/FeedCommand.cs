using System.CommandLine;
using NuGet.Configuration;

namespace RedisLocking.LocalFeed;

/// <summary>Parses the command line, and installs the packages in an application's local feed.</summary>
internal static class FeedCommand
{
    private static readonly Argument<DirectoryInfo> Folder = new Argument<DirectoryInfo>("folder")
    {
        Description = "The root folder of your solution or project.",
    }.AcceptExistingOnly();

    private static readonly Option<DirectoryInfo> From = new Option<DirectoryInfo>("--from")
    {
        Description = "Copy the packages from a release or another feed instead of building them.",
        HelpName = "folder",
    }.AcceptExistingOnly();

    private static readonly Option<string> PackageVersion = new("--package-version")
    {
        Description = "The version of the packages to build. The default is the version of this clone.",
        HelpName = "version",
    };

    private static int Main(string[] args)
    {
        var command = new RootCommand("Builds the RedisLocking packages into <folder>/local-feed, and adds that feed to <folder>/nuget.config.")
        {
            Folder,
            From,
            PackageVersion,
        };

        // The built-in --version option is easily mistaken for --package-version, and would succeed without installing anything.
        command.Options.Remove(command.Options.OfType<VersionOption>().Single());
        command.SetAction(Run);
        return command.Parse(args).Invoke();
    }

    private static int Run(ParseResult arguments)
    {
        try
        {
            Install(arguments.GetRequiredValue(Folder), arguments.GetValue(From), arguments.GetValue(PackageVersion));
            return 0;
        }
        catch (Exception error) when (error is InstallException or NuGetConfigurationException or IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine(error.Message);
            if (error.InnerException is { } cause)
                Console.Error.WriteLine(cause.Message);
            return 1;
        }
    }

    private static void Install(DirectoryInfo folder, DirectoryInfo? prebuilt, string? version)
    {
        if (prebuilt is not null && version is not null)
            throw new InstallException("--package-version can't change the version of packages that are already built. Omit it or --from.");

        // Report an invalid configuration before the slow build. It's read again afterward, because the user might edit it in the meantime.
        _ = new FeedConfiguration(folder.FullName);
        using var outputLock = prebuilt is null ? PackageBuilder.LockOutput() : null;
        var packageFolder = prebuilt?.FullName ?? PackageBuilder.Build(version);
        var packages = Package.ReadAll(packageFolder, PackageBuilder.GetPackageIds());
        Feed.Install(new FeedConfiguration(folder.FullName), packages, Console.Out);
    }
}
