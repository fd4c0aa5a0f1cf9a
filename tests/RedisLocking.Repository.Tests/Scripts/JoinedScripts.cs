using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace RedisLocking.Repository.Tests.Scripts;

/// <summary>Loads the Lua scripts as the product's loader assembles them. The loader is internal, so this class uses reflection.</summary>
internal static class JoinedScripts
{
    private const BindingFlags Statics = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Type ScriptType = typeof(RedisLockProvider).Assembly.GetType("RedisLocking.Scripting.ServerScript", throwOnError: true)!;

    /// <summary>Gets each script that the product declares, with and without a hold-off, and each file combined with only its dependencies.</summary>
    public static IReadOnlyList<(string Name, string Text)> All { get; } = Load();

    private static List<(string, string)> Load()
    {
        // A path has the form "src/{assembly}/{file}", where the file can be in a folder.
        var filesByAssembly = RepositoryFiles.Find("src", "*.lua")
            .Select(path => path.Split('/', 3))
            .ToLookup(segments => Assembly.Load(segments[1]), segments => segments[2]);
        foreach (var type in filesByAssembly.SelectMany(files => files.Key.GetTypes()))
            LoadDeclaredScripts(type);

        var loaded = (IDictionary)ScriptType.GetField("ByHash", Statics)!.GetValue(null)!;
        List<(string, string)> scripts =
            [.. loaded.Values.Cast<object>().Select(script => (GetStringProperty(script, "Name"), GetStringProperty(script, "Text")))];
        foreach (var files in filesByAssembly)
        {
            foreach (var file in files)
            {
                var script = ScriptType.GetMethod("LoadFrom")!.Invoke(obj: null, [files.Key, file])!;
                scripts.Add((file, GetStringProperty(script, "Text")));
            }
        }

        return [.. scripts.Select(DefineHoldOff).Distinct()];
    }

    // Makes the type create its scripts, which adds them to ServerScript.ByHash. Methods are called with and without a hold-off.
    private static void LoadDeclaredScripts(Type type)
    {
        if (type.GetFields(Statics).Any(field => HasScript(field.FieldType)))
            RuntimeHelpers.RunClassConstructor(type.TypeHandle);

        foreach (var method in type.GetMethods(Statics).Where(TakesHoldOff))
        {
            method.Invoke(obj: null, [null]);
            method.Invoke(obj: null, [TimeSpan.FromSeconds(30)]);
        }
    }

    // These files read HOLD_OFF, which only LoadGranting defines. Define it here, so that luacheck doesn't report it as undefined.
    private static (string, string) DefineHoldOff((string Name, string Text) script) =>
        script.Name is "Scripting/heldoff.lua" or "HoldOffs/firstuse.lua" or "HoldOffs/begin.lua"
            ? (script.Name, "local HOLD_OFF = 0 " + script.Text)
            : script;

    private static bool TakesHoldOff(MethodInfo method) => HasScript(method.ReturnType) && method.GetParameters() is [{ Name: "holdOff" }];

    private static bool HasScript(Type type) => type == ScriptType || type.GetProperties().Any(property => property.PropertyType == ScriptType);

    private static string GetStringProperty(object script, string property) => (string)ScriptType.GetProperty(property)!.GetValue(script)!;
}
