namespace RedisLocking.LocalFeed;

/// <summary>Fills an application's feed folder. Every check runs before the first write.</summary>
internal static class Feed
{
    // The standard .gitignore for .NET excludes all package files.
    private const string IncludePackagesRule = "!*.nupkg";

    public static void Install(FeedConfiguration configuration, IReadOnlyList<Package> packages, TextWriter output)
    {
        var folder = configuration.FeedFolder;
        ThrowIfVersionIsInUse(folder, packages);
        WarnAboutCachedPackages(configuration.CacheFolder, packages, output);
        configuration.AddFeed([.. packages.Select(package => package.Id).Distinct()]);

        Directory.CreateDirectory(folder);
        foreach (var package in packages)
        {
            // An existing file is kept, because a lock file might contain its hash.
            var target = Path.Combine(folder, package.FileName);
            if (!File.Exists(target))
                File.Copy(package.FullPath, target);
        }

        IncludePackagesInGit(folder);
        configuration.Save();
        if (!configuration.HadMapping)
            ReportUsableSources(configuration, output);
        WarnAboutNestedFiles(configuration, output);

        var versions = string.Join(", ", packages.Select(package => package.Version).Distinct());
        output.WriteLine($"RedisLocking {versions} is in '{folder}'. Commit that folder and {configuration.FileName} with your code.");
        output.WriteLine($"In a Dockerfile, add 'COPY {configuration.FileName} .' and 'COPY local-feed/ local-feed/' before 'dotnet restore'.");
    }

    private static void ReportUsableSources(FeedConfiguration configuration, TextWriter output)
    {
        var names = string.Join(", ", configuration.ExistingSourceNames.Select(name => $"'{name}'").DefaultIfEmpty("none"));
        output.WriteLine($"Package source mapping is now enabled. Sources that remain usable for other packages: {names}.");
        output.WriteLine(
            "NuGet ignores all other sources, including those in a project's RestoreSources or RestoreAdditionalProjectSources. " +
            $"To use one, list it under both <packageSources> and <packageSourceMapping> in {configuration.FileName}.");
    }

    private static void ThrowIfVersionIsInUse(string folder, IReadOnlyList<Package> packages)
    {
        var conflict = packages.FirstOrDefault(package => package.ConflictsWith(Path.Combine(folder, package.FileName)));
        if (conflict is not null)
        {
            throw new InstallException(
                $"'{folder}' contains a different build of {conflict.Id} {conflict.Version}. NuGet caches each version, so it would ignore a replacement. " +
                $"Build the packages with an unused version, as in --package-version {GetNextRevision(conflict.Version)}.");
        }
    }

    private static Version GetNextRevision(string packageVersion)
    {
        var version = Version.Parse(packageVersion.Split('-')[0]);
        return new Version(version.Major, version.Minor, version.Build, Math.Max(version.Revision, 0) + 1);
    }

    // NuGet uses a cached package without checking which source it came from.
    private static void WarnAboutCachedPackages(string cacheFolder, IReadOnlyList<Package> packages, TextWriter output)
    {
        foreach (var package in packages)
        {
            var folder = Path.Combine(cacheFolder, package.Id.ToLowerInvariant(), package.Version.ToLowerInvariant());
            if (package.ConflictsWith(Path.Combine(folder, package.FileName.ToLowerInvariant())))
                output.WriteLine($"Warning: NuGet has cached a different build of {package.Id}, which it uses until you delete '{folder}'.");
        }
    }

    private static void WarnAboutNestedFiles(FeedConfiguration configuration, TextWriter output)
    {
        foreach (var path in configuration.FindNestedFiles())
        {
            output.WriteLine(
                $"Warning: '{path}' wasn't changed, and NuGet now ignores its sources unless they're listed under <packageSourceMapping>. " +
                "If that file clears the inherited sources or mappings, also repeat the entries of the local feed in it.");
        }
    }

    private static void IncludePackagesInGit(string folder)
    {
        var path = Path.Combine(folder, ".gitignore");
        var rules = File.Exists(path) ? File.ReadAllLines(path) : [];
        if (!rules.Contains(IncludePackagesRule))
            File.WriteAllLines(path, [.. rules, IncludePackagesRule]);
    }
}
