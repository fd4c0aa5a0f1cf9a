using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace RedisLocking.Repository.Tests.Scripts;

/// <summary>Loads the Lua scripts as the product's loader assembles them. The loader is internal, so this class uses reflection.</summary>
internal static class JoinedScripts
{
    private const BindingFlags Statics = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Type Script = typeof(RedisLockProvider).Assembly.GetType("RedisLocking.Scripting.RedisScript", throwOnError: true)!;

    /// <summary>Gets each script that the product declares, with and without a hold-off, and each file combined with only its dependencies.</summary>
    public static IReadOnlyList<(string Name, string Text)> All { get; } = Load();

    private static List<(string, string)> Load()
    {
        var files = RepositoryFiles.Find("src", "*.lua").Select(path => path.Split('/', 3)).ToLookup(path => Assembly.Load(path[1]), path => path[2]);
        foreach (var type in files.SelectMany(project => project.Key.GetTypes()))
        {
            if (type.GetFields(Statics).Any(field => HasScript(field.FieldType)))
                RuntimeHelpers.RunClassConstructor(type.TypeHandle);
            foreach (var method in type.GetMethods(Statics).Where(TakesHoldOff))
            {
                method.Invoke(null, [null]);
                method.Invoke(null, [TimeSpan.FromSeconds(30)]);
            }
        }

        var loaded = (IDictionary)Script.GetField("ByHash", Statics)!.GetValue(null)!;
        List<(string, string)> scripts = [.. loaded.Values.Cast<object>().Select(script => (Get(script, "Name"), Get(script, "Text")))];
        foreach (var project in files)
        {
            foreach (var file in project)
                scripts.Add((file, Get(Script.GetMethod("LoadFrom")!.Invoke(null, [project.Key, file])!, "Text")));
        }

        // Only LoadGranting defines the constant that these files read.
        return [.. scripts.Select(DefineHoldOff).Distinct()];

        static (string, string) DefineHoldOff((string Name, string Text) script) =>
            script.Name is "Scripting/heldoff.lua" or "HoldOffs/firstuse.lua" or "HoldOffs/begin.lua"
                ? (script.Name, "local HOLD_OFF = 0 " + script.Text)
                : script;
    }

    private static bool TakesHoldOff(MethodInfo method) => HasScript(method.ReturnType) && method.GetParameters() is [{ Name: "holdOff" }];

    private static bool HasScript(Type type) => type == Script || type.GetProperties().Any(property => property.PropertyType == Script);

    private static string Get(object script, string property) => (string)Script.GetProperty(property)!.GetValue(script)!;
}
