using System.Reflection;
using System.Reflection.Emit;

namespace RedisLocking.EfCoreSuites.Suites;

/// <summary>Creates a concrete subclass at run time, because EF Core's suites are abstract classes that each database provider completes.</summary>
internal static class SubclassEmitter
{
    private const string BodiesField = "Bodies";
    private const BindingFlags InstanceMembers = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance;

    /// <param name="name">The name of the subclass.</param>
    /// <param name="parent">
    /// The base class. An open generic class is closed with the subclass itself, as in <c>class Fixture : TestBase&lt;Fixture&gt;.FixtureBase</c>.
    /// </param>
    /// <param name="findBody">Returns the body that overrides a virtual method, or null to inherit the method.</param>
    public static Type Emit(string name, Type parent, Func<MethodInfo, Func<object?[], object?>?> findBody)
    {
        var assembly = AssemblyBuilder.DefineDynamicAssembly(new AssemblyName($"Emitted{Guid.NewGuid():N}"), AssemblyBuilderAccess.Run);
        var builder = assembly.DefineDynamicModule(name).DefineType(name, TypeAttributes.Public);
        var closedParent = parent.IsGenericTypeDefinition ? parent.MakeGenericType(builder) : parent;
        builder.SetParent(closedParent);

        foreach (var constructor in parent.GetConstructors(InstanceMembers).Where(constructor => !constructor.IsPrivate))
        {
            var baseConstructor = parent.IsGenericTypeDefinition ? TypeBuilder.GetConstructor(closedParent, constructor) : constructor;
            EmitConstructor(builder, baseConstructor, GetParameterTypes(constructor));
        }

        var bodiesField = builder.DefineField(BodiesField, typeof(Func<object?[], object?>[]), FieldAttributes.Public | FieldAttributes.Static);
        List<Func<object?[], object?>> bodies = [];
        foreach (var method in parent.GetMethods(InstanceMembers).Where(CanOverride))
        {
            if (findBody(method) is not { } body)
                continue;

            EmitOverride(builder, method, bodiesField, bodies.Count);
            bodies.Add(body);
        }

        var type = builder.CreateType();
        type.GetField(BodiesField)!.SetValue(null, bodies.ToArray());
        return type;
    }

    private static bool CanOverride(MethodInfo method) => method is { IsVirtual: true, IsFinal: false, IsGenericMethod: false };

    private static Type[] GetParameterTypes(MethodBase method) => [.. method.GetParameters().Select(parameter => parameter.ParameterType)];

    // Emits ": base(arguments)".
    private static void EmitConstructor(TypeBuilder builder, ConstructorInfo baseConstructor, Type[] parameterTypes)
    {
        var il = builder.DefineConstructor(MethodAttributes.Public, CallingConventions.Standard, parameterTypes).GetILGenerator();
        for (short index = 0; index <= parameterTypes.Length; index++)
            il.Emit(OpCodes.Ldarg, index);
        il.Emit(OpCodes.Call, baseConstructor);
        il.Emit(OpCodes.Ret);
    }

    // Emits "=> (TResult)Bodies[bodyIndex]([arguments])".
    private static void EmitOverride(TypeBuilder builder, MethodInfo method, FieldInfo bodiesField, int bodyIndex)
    {
        const MethodAttributes Attributes = MethodAttributes.Public | MethodAttributes.Virtual | MethodAttributes.HideBySig;
        var parameterTypes = GetParameterTypes(method);
        var il = builder.DefineMethod(method.Name, Attributes, method.ReturnType, parameterTypes).GetILGenerator();

        il.Emit(OpCodes.Ldsfld, bodiesField);
        il.Emit(OpCodes.Ldc_I4, bodyIndex);
        il.Emit(OpCodes.Ldelem_Ref);
        EmitArgumentArray(il, parameterTypes);
        il.Emit(OpCodes.Callvirt, typeof(Func<object?[], object?>).GetMethod(nameof(Action.Invoke))!);

        if (method.ReturnType == typeof(void))
            il.Emit(OpCodes.Pop);
        else
            il.Emit(OpCodes.Unbox_Any, method.ReturnType);
        il.Emit(OpCodes.Ret);
    }

    private static void EmitArgumentArray(ILGenerator il, Type[] parameterTypes)
    {
        il.Emit(OpCodes.Ldc_I4, parameterTypes.Length);
        il.Emit(OpCodes.Newarr, typeof(object));
        foreach (var (index, parameterType) in parameterTypes.Index())
        {
            il.Emit(OpCodes.Dup);
            il.Emit(OpCodes.Ldc_I4, index);
            il.Emit(OpCodes.Ldarg, (short)(index + 1));
            if (parameterType.IsValueType)
                il.Emit(OpCodes.Box, parameterType);
            il.Emit(OpCodes.Stelem_Ref);
        }
    }
}
