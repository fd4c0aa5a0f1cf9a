using System.Buffers;
using System.Diagnostics;

namespace RedisLocking.Core.Locks.Development;

/// <summary>Finds the application code that made a call: the first stack frame outside this library and the framework.</summary>
internal static class CallSite
{
    private static readonly string[] LibraryAssemblies =
    [
        "RedisLocking", "RedisLocking.Abstractions", "RedisLocking.Core", "RedisLocking.InMemory", "RedisLocking.AspNetCore", "RedisLocking.MediatR", "MediatR",
        "RedisLocking.DistributedLock", "DistributedLock.Core", "RedisLocking.RedLock", "RedisLocking.Testing",
    ];

    private static readonly SearchValues<char> IdentifierCharacters = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");

    /// <summary>Returns the name of the calling method, with its file and line if debug symbols are available.</summary>
    public static string Capture()
    {
        var trace = new StackTrace(skipFrames: 1, fNeedFileInfo: true);
        for (var index = 0; index < trace.FrameCount; index++)
        {
            if (trace.GetFrame(index) is not { } frame)
                continue;
            if (DiagnosticMethodInfo.Create(frame) is not { } method || !IsApplicationCode(method))
                continue;

            var methodName = GetDisplayName(method);
            return frame.GetFileName() is { } file ? $"{methodName} ({file}:{frame.GetFileLineNumber()})" : methodName;
        }

        return "framework code";
    }

    private static bool IsApplicationCode(DiagnosticMethodInfo method)
    {
        var assembly = method.DeclaringAssemblyName?.Split(',')[0] ?? "";
        return !LibraryAssemblies.Contains(assembly)
            && !assembly.StartsWith("System.", StringComparison.Ordinal)
            && !assembly.StartsWith("Microsoft.", StringComparison.Ordinal);
    }

    // The compiler names an async method Type+<Method>d__3.MoveNext, and a lambda Type+<>c.<Method>b__0.
    private static string GetDisplayName(DiagnosticMethodInfo method)
    {
        var type = method.DeclaringTypeName ?? "";
        var generatedTypeStart = type.IndexOf("+<", StringComparison.Ordinal);
        var sourceType = generatedTypeStart < 0 ? type : type[..generatedTypeStart];
        var generatedName = type[sourceType.Length..] + method.Name;
        return $"{sourceType}.{FindSourceMethodName(generatedName) ?? method.Name}";
    }

    // Returns the first identifier in angle brackets, such as "Method" in "+<>c<Method>b__0", or null if there is none.
    private static string? FindSourceMethodName(string generated)
    {
        for (var open = generated.IndexOf('<'); open >= 0; open = generated.IndexOf('<', open + 1))
        {
            var name = generated.AsSpan(open + 1);
            var length = name.IndexOfAnyExcept(IdentifierCharacters);
            if (length > 0 && name[length] == '>') // A closure, <>c, has empty brackets.
                return name[..length].ToString();
        }

        return null;
    }
}
